import { shortOrLong } from '@mycelium/test-support/long-form'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { clientHello } from '@mycelium/test-support/client-hello'
import { HelloBuffer } from '../../src/core/hello-buffer.ts'
import { readServerName } from '../../src/core/server-name.ts'

const hellos = fc.record({
  name: fc.domain(),
  paddingBytes: fc.nat(3_000),
  recordBytes: fc.integer({ min: 16, max: 4_000 }),
})
const changes = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 4 })

it('finds the name however records and segments are cut, ordered and repeated', async () => {
  const pieces = fc.array(fc.tuple(fc.nat(4_000), fc.nat(1_460)), { maxLength: 30 })
  await fc.assert(
    fc.property(hellos, pieces, (init, cuts) => {
      const [stream, buffer] = [clientHello(init), new HelloBuffer()]
      const add = (at: number, size: number): void =>
        buffer.add({ at, data: stream.subarray(at, at + size) }, false)
      for (const [at, size] of cuts) add(at % stream.length, size)
      while (buffer.bytes.length < stream.length) {
        expect(readServerName('https', buffer.bytes)).toBe('incomplete')
        add(buffer.bytes.length, 300)
      }
      expect(stream.equals(buffer.bytes)).toBe(true)
      expect(readServerName('https', buffer.bytes)).toEqual({ name: init.name })
    }),
  )
})

it.each([
  ['https', clientHello({ name: 'photos.test', paddingBytes: 3, recordBytes: 30 })],
  ['http', Buffer.from('GET / HTTP/1.1\r\nA: b\r\nHost: photos.test:80\r\n\r\n')],
] as const)(
  'never throws or changes its answer while damaged %s arrives',
  async (scheme, valid) => {
    await fc.assert(
      fc.property(changes, fc.uint8Array(), (damage, tail) => {
        const stream = Buffer.concat([valid, tail])
        for (const [at, value] of damage) stream[at % stream.length] = value
        const answers = [...stream.keys()].map((end) =>
          readServerName(scheme, stream.subarray(0, end + 1)),
        )
        const texts = answers.map((one) => (typeof one === 'object' ? `=${one.name}` : one))
        expect(`${texts.join(' ')} `).toMatch(/^(?:incomplete )*(?:(none |=[a-z\d_.-]+ )\1*)?$/)
      }),
      { numRuns: shortOrLong(300, 50_000) },
    )
  },
)
