/** Tests the instrumentation that measures line coverage in vitest's workers. Prints TAP. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runInNewContext } from 'node:vm'
import { instrument, statementsOf } from '../ci/statements.ts'

test('line markers tell which lines ran, and do not change what the code does', () => {
  const source = `const twice = (n) =>
      2 * n
    const unused = () =>
      0
    let sum = 0
    outer: for (const n of [1, 2, 3])
      for (;;)
        if (n > 3)
          throw new Error()
        else {
          ;[sum] = [sum + twice(n)]
          continue outer
        }
    sum`
  const flags = new Uint8Array(15)
  assert.equal(runInNewContext(instrument(source, 'flags'), { flags }), 12)
  const lines = [...new Set(statementsOf(source).map(({ line }) => line))]
  const ran = lines.filter((line) => flags[line] === 1)
  assert.deepEqual(ran, [1, 2, 3, 5, 6, 7, 8, 11, 12, 14])
  assert.deepEqual(
    lines.filter((line) => !ran.includes(line)),
    [4, 9],
  )
})
