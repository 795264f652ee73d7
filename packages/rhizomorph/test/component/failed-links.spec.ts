import { inOneLine } from '@mycelium/component/cli'
import { expect, it } from 'vitest'
import { renderFailed } from '../../src/component/cli.ts'

it('a failed path is reported in one line, whatever the name of its peer', () => {
  const failed = { node: 'QmPeer', purpose: 'endpoint/web\n', name: '10.0.0.7:4002' }
  const line = renderFailed({ ...failed, failures: 7, why: 'connect EHOSTUNREACH\n10.0.0.7' })
  // The output of every command escapes its lines in this way.
  expect(inOneLine(line)).toBe(
    'no link over 10.0.0.7:4002 to QmPeer for endpoint/web\\u000a: ' +
      'failed 7 times in a row, the last time with: connect EHOSTUNREACH\\u000a10.0.0.7',
  )
  expect(renderFailed({ ...failed, failures: 1, why: 'refused' })).toMatch(
    /: failed once, the last time with: refused$/,
  )
})
