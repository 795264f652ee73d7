import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { type RowEvent, writeRows } from '../../src/drill/row-writer.ts'

function message(type: string, content: Buffer = Buffer.alloc(0)): Buffer {
  const head = Buffer.from(`${type}\0\0\0\0`)
  head.writeUInt32BE(content.length + 4, 1)
  return Buffer.concat([head, content])
}

const READY = message('Z', Buffer.from('I'))

/** Returns a data row with one column. */
function row(value: number): Buffer {
  const head = Buffer.alloc(6)
  head.writeUInt16BE(1)
  head.writeInt32BE(`${value}`.length, 2)
  return message('D', Buffer.concat([head, Buffer.from(`${value}`)]))
}

/**
 * Runs the writer against a fake PostgreSQL server, which drops the first connection as a booting
 * guest does. The server has seven of the rows up to 9, and fails the insert of row 12.
 */
async function runWriter(fail: (socket: Socket) => void) {
  let connections = 0
  const server = createServer((socket) => {
    if (connections++ === 0) socket.destroy()
    socket.on('error', () => {})
    socket.on('data', (request: Buffer) => {
      if (request.includes('count(*)')) socket.write(row(7))
      if (request.includes('max(number)')) socket.write(row(9))
      if (request.includes('values (12)')) fail(socket)
      else socket.write(READY)
    })
  })
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const events: RowEvent[] = []
  const init = { host: '127.0.0.1', port, acknowledged: 8 }
  const { signal } = new AbortController()
  const ending = await writeRows(init, (event) => events.push(event), signal).catch(String)
  return { events, ending }
}

it('counts the missing rows, and acknowledges only the rows that were committed', async () => {
  expect(await runWriter((socket) => socket.end())).toEqual({
    events: [
      { type: 'found', missing: 1 },
      { type: 'acknowledged', row: 10 },
      { type: 'acknowledged', row: 11 },
    ],
    ending: 'Error: the connection was closed',
  })
})

it("ends with the server's error", async () => {
  const error = message('E', Buffer.from('SERROR\0Mno space left\0\0'))
  const { events, ending } = await runWriter((socket) => socket.end(error))
  expect(ending).toContain('no space left')
  expect(events.at(-1)).toEqual({ type: 'acknowledged', row: 11 })
})
