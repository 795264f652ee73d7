import { randomBytes } from 'node:crypto'
import { setImmediate as turn } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { compress, decompress } from '../src/compression.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as (options?: { type: 'minor' }) => void

it.each([100, 32_704, 65_472, 400_000])(
  'restores %i bytes, unless they are random',
  async (length) => {
    const payload = Buffer.alloc(length, 'text')
    const packed = await compress(payload, 8)
    expect(payload.equals(await decompress(packed!.subarray(8), length))).toBe(true)
    expect(await compress(randomBytes(length), 8)).toBeUndefined()
  },
)

it('leaves no buffers that only a full collection would free', async () => {
  const payload = new Uint8Array(4 * 2 ** 20)
  collect()
  const before = process.memoryUsage().arrayBuffers
  for (let round = 0; round < 2; round++) {
    await decompress((await compress(payload, 0))!, payload.length)
    await turn()
    // The later collections wait until the first has freed its buffers.
    for (let count = 0; count < 3; count++) collect({ type: 'minor' })
  }
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(payload.length / 2)
})
