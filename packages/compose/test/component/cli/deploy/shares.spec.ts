import { expect, it } from 'vitest'
import { uncheckedLines } from '../../../../src/component/cli/deploy/shares.ts'
import { sourceOf } from '../../../engine/engine-kit.ts'

it('a plan without a node says what it could not check', () => {
  const plain = sourceOf({ web: {} })
  const sharing = { ...plain, shares: [{ name: 'films', revision: '', options: [], paths: [''] }] }
  expect(uncheckedLines(plain, {})).toEqual([expect.stringContaining('capacity of the hosts')])
  expect(uncheckedLines(plain, { shared: true })[1]).toMatch(/not checked .* shared address/)
  expect(uncheckedLines(sharing, { shared: true }).slice(1)).toEqual([
    expect.stringMatching(/not checked that these shares have been added.*: films$/),
    expect.stringContaining('To do: give --no-shared'),
  ])
})
