/** Tests valid and invalid client input before an export is chosen. */
import assert from 'node:assert/strict'
import { createMemoryDisk } from '@mycelium/interface/testing'
import { afterEach, beforeEach, describe, test, vi } from 'vitest'
import { EXPORTS_MAX, OPTION_BYTES_MAX } from '../src/constants.ts'
import { createNbdServer, type NbdExport, type NbdServer } from '../src/index.ts'
import { contextData, infoData, type RawClient, u32 } from '@mycelium/test-support/raw-nbd-client'
import { connectRaw } from './connect-raw.ts'

const [EXPORT_NAME, ABORT, LIST, STARTTLS, INFO, GO, STRUCTURED, LIST_CONTEXTS, SET_CONTEXTS] = [
  1, 2, 3, 5, 6, 7, 8, 9, 10,
]
const [ACK, SERVER, INFO_REPLY, CONTEXT] = [1, 2, 3, 4]
const [UNSUP, INVALID, UNKNOWN, TOO_BIG] = [1, 3, 6, 9].map((code) => 2 ** 31 + code)

const volume = createMemoryDisk({ sizeBytes: 2 ** 20 }).open({ writer: 1n })
const readOnly = createMemoryDisk({ sizeBytes: 2 ** 16, blockBytes: 2 ** 13 }).open()
const exports: readonly NbdExport[] = [
  { name: 'disk', volume, description: 'a disk' },
  { name: 'größe', volume: readOnly },
]
let server: NbdServer
let client: RawClient
beforeEach(async () => {
  server = createNbdServer({ exports })
  client = connectRaw(server)
})
afterEach(async () => {
  client.close()
  await server.stop()
})

const types = async (option: number, data?: Uint8Array): Promise<readonly number[]> =>
  (await client.option(option, data)).map(({ type }) => type)

describe('an export', () => {
  test('is listed with its description', async () => {
    await client.greet()
    const replies = await client.option(LIST)
    assert.deepEqual(
      replies.map(({ type, payload }) => [type, payload.toString()]),
      [
        [SERVER, '\0\0\0\x04diska disk'],
        [SERVER, '\0\0\0\x07größe'],
        [ACK, ''],
      ],
    )
    assert.deepEqual(await types(LIST, Buffer.from('x')), [INVALID])
  })

  test('reports its size, capabilities and block sizes', async () => {
    await client.greet()
    const flagsOf = async (name: string): Promise<readonly [bigint, string]> => {
      const [info, sizes] = await client.option(INFO, infoData(name))
      assert.equal(info?.payload.readUInt16BE(), 0)
      assert.equal(sizes?.payload.toString('hex', 0, 6), '000300000001')
      assert.equal(sizes.payload.readUInt32BE(6), name === 'disk' ? 4_096 : 8_192)
      assert.equal(sizes.payload.readUInt32BE(10), 2 ** 25)
      return [info.payload.readBigUInt64BE(2), info.payload.readUInt16BE(10).toString(2)]
    }
    assert.deepEqual(await flagsOf('disk'), [2n ** 20n, '110101101101'])
    assert.deepEqual(await flagsOf('größe'), [2n ** 16n, '10100001111'])
    await client.option(STRUCTURED)
    assert.deepEqual(await flagsOf('disk'), [2n ** 20n, '110111101101'])
  })

  test('reports its name and description on request', async () => {
    await client.greet()
    const replies = await client.option(INFO, infoData('disk', 1, 2, 99))
    const texts = replies.slice(2).map(({ type, payload }) => [type, payload.toString()])
    assert.deepEqual(texts, [
      [INFO_REPLY, '\0\x01disk'],
      [INFO_REPLY, '\0\x02a disk'],
      [ACK, ''],
    ])
  })

  test('is selected by GO, or by EXPORT_NAME with or without zero padding', async () => {
    for (const [flags, bytes] of [
      [1, 10 + 124],
      [3, 10],
    ] as const) {
      client.close()
      client = connectRaw(server)
      await client.greet(flags)
      client.sendOption(EXPORT_NAME, Buffer.from('disk'))
      const reply = await client.take(bytes)
      assert.equal(reply.readBigUInt64BE(), 2n ** 20n)
      assert.ok(reply.subarray(10).every((byte) => byte === 0))
      assert.equal((await client.request({ command: 0, length: 512 })).payload.length, 512)
    }
  })

  test('that does not exist is rejected, and EXPORT_NAME then closes the connection', async () => {
    await client.greet()
    assert.deepEqual(await types(GO, infoData('none')), [UNKNOWN])
    assert.deepEqual(await types(INFO, infoData('')), [UNKNOWN])
    client.sendOption(EXPORT_NAME, Buffer.from('none'))
    await client.ended()
  })

  test('is the default if it is the only one', async () => {
    server.setExports(exports.slice(1))
    await client.greet()
    const replies = await client.option(INFO, infoData('', 1))
    assert.equal(replies[2]?.payload.toString(), '\0\x01größe')
    server.setExports([...exports, { name: '', volume }])
    assert.equal((await client.option(INFO, infoData('', 1)))[2]?.payload.toString(), '\0\x01')
  })
})

describe('metadata contexts', () => {
  const name = 'base:allocation'

  test('can be listed and selected once structured replies are negotiated', async () => {
    await client.greet()
    assert.deepEqual(await types(SET_CONTEXTS, contextData('disk', name)), [INVALID])
    assert.deepEqual(await types(STRUCTURED, Buffer.from('x')), [INVALID])
    assert.deepEqual(await types(STRUCTURED), [ACK])
    for (const [option, queries, isFound] of [
      [LIST_CONTEXTS, [], true],
      [LIST_CONTEXTS, ['base:'], true],
      [LIST_CONTEXTS, ['qemu:', name], true],
      [LIST_CONTEXTS, ['qemu:'], false],
      [SET_CONTEXTS, [], false],
      [SET_CONTEXTS, ['base:'], false],
      [SET_CONTEXTS, [name], true],
    ] as const) {
      const replies = await client.option(option, contextData('disk', ...queries))
      const id = option === SET_CONTEXTS ? 1 : 0
      const found = { type: CONTEXT, payload: Buffer.concat([u32(id), Buffer.from(name)]) }
      const end = { type: ACK, payload: Buffer.alloc(0) }
      assert.deepEqual(replies, isFound ? [found, end] : [end], `${option} ${queries}`)
    }
    assert.deepEqual(await types(SET_CONTEXTS, contextData('none', name)), [UNKNOWN])
    const cut = contextData('disk', name).subarray(0, -1)
    assert.deepEqual(await types(SET_CONTEXTS, cut), [INVALID])
  })

  test('apply only to the export for which they were last selected', async () => {
    const status = { command: 7, length: 4_096 }
    for (const [last, error] of [
      ['disk', 0],
      ['größe', 22],
      ['none', 22],
    ] as const) {
      client.close()
      client = connectRaw(server)
      await client.greet()
      await client.option(STRUCTURED)
      await client.option(SET_CONTEXTS, contextData('disk', name))
      await client.option(SET_CONTEXTS, contextData(last, name))
      await client.option(GO, infoData('disk'))
      assert.equal((await client.request(status)).error, error)
    }
  })
})

describe('a client that', () => {
  test('sends unknown, oversized or malformed options gets errors and can continue', async () => {
    await client.greet()
    assert.deepEqual(await types(STARTTLS), [UNSUP])
    assert.deepEqual(await types(4_242, Buffer.from('x')), [UNSUP])
    assert.deepEqual(await types(LIST, Buffer.alloc(OPTION_BYTES_MAX)), [INVALID])
    assert.deepEqual(await types(LIST, Buffer.alloc(OPTION_BYTES_MAX + 1)), [TOO_BIG])
    for (const data of [
      Buffer.alloc(0),
      u32(2 ** 32 - 1),
      infoData('disk').subarray(0, -1),
      Buffer.concat([infoData('disk'), Buffer.from('x')]),
      Buffer.concat([infoData('disk').subarray(0, -1), Buffer.of(9)]),
    ]) {
      assert.deepEqual(await types(GO, data), [INVALID])
    }
    assert.deepEqual(await types(LIST), [SERVER, SERVER, ACK])
  })

  test('keeps sending options without reading gets no more responses', async () => {
    server.setExports([{ name: 'disk', volume, description: 'x'.repeat(4_096) }])
    const sizes = vi.spyOn(volume, 'sizeBytes', 'get')
    await client.greet()
    for (let count = 0; count < 200; count++) client.sendOption(INFO, infoData('disk', 2))
    for (let turn = 0; turn < 50; turn++) await new Promise((resolve) => void setImmediate(resolve))
    const answers = sizes.mock.calls.length
    sizes.mockRestore()
    assert.ok(answers >= 1 && answers < 40, `${answers} answers`)
  })

  test('sends ABORT gets an acknowledgement', async () => {
    await client.greet()
    assert.deepEqual(await types(ABORT), [ACK])
    await client.ended()
  })

  test('does not speak the protocol is disconnected', async () => {
    const faults: unknown[] = []
    const log = (_level: string, event: string, fields?: object): void => {
      faults.push({ event, ...fields })
    }
    const strict = createNbdServer({ exports, logger: { log } })
    client.close()
    client = connectRaw(strict)
    await client.greet(7)
    await client.ended()
    client = connectRaw(strict)
    await client.greet()
    client.stream.write('GET / HTTP/1.1\r\n\r\n')
    await client.ended()
    assert.deepEqual(faults, [
      { event: 'nbd:fault', why: 'unknown client flags 7' },
      { event: 'nbd:fault', why: 'an option has the wrong magic number' },
    ])
    await strict.stop()
  })

  test('sends nothing is disconnected after the handshake timeout', async () => {
    const impatient = createNbdServer({ exports, handshakeTimeoutMs: 1 })
    client.close()
    client = connectRaw(impatient)
    await client.greet()
    await client.ended()
    await impatient.stop()
  })
})

test('exports must have unique names and stay within the limits', () => {
  const many = Array.from({ length: EXPORTS_MAX }, (_, index) => ({ name: `${index}`, volume }))
  server.setExports(many)
  assert.throws(() => server.setExports([...many, { name: 'x', volume }]), /^RangeError: exports/)
  assert.throws(() => server.setExports([...exports, ...exports]), /^TypeError: exports.*disk/)
  server.setExports([{ name: 'x'.repeat(4_096), volume }])
  for (const one of [{ name: 'x'.repeat(4_097) }, { name: '', description: 'ö'.repeat(2_049) }]) {
    assert.throws(() => server.setExports([{ volume, ...one }]), /^RangeError: exports must have t/)
  }
})
