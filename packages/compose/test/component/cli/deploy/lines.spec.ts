import { expect, it } from 'vitest'
import { joinedWarnings } from '../../../../src/component/cli/deploy/lines.ts'

it('gives a warning once, with all the lines that it is about', () => {
  const all = ['a.yaml:2: set TZ', 'slow', 'a.yaml:7: set TZ', 'b.yaml:7: set TZ', 'slow']
  expect(joinedWarnings(all)).toEqual(['a.yaml:2, 7: set TZ', 'slow', 'b.yaml:7: set TZ'])
})
