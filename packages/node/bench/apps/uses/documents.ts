/** The use of MongoDB, over one connection, with only as much of its protocol as that needs. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import type { Use } from './use.ts'

const OP_MSG = 2_013
/** The element `ok` with the double 1. */
const OK = Buffer.from('016f6b00000000000000f03f', 'hex')

const int32 = (...values: number[]): Buffer => Buffer.from(Int32Array.from(values).buffer)

function encode(document: object): Buffer {
  const elements = Object.entries(document).flatMap(([key, value]: [string, string | object]) => {
    const name = Buffer.from(`${key}\0`)
    if (typeof value === 'object')
      return [Buffer.of(Array.isArray(value) ? 4 : 3), name, encode(value)]
    return [Buffer.of(2), name, int32(value.length + 1), Buffer.from(`${value}\0`)]
  })
  const body = Buffer.concat([...elements, Buffer.of(0)])
  return Buffer.concat([int32(body.length + 4), body])
}

async function ask(socket: Socket, command: object): Promise<string> {
  const body = Buffer.concat([
    int32(1, 0, OP_MSG, 0),
    Buffer.of(0),
    encode({ ...command, $db: 'home' }),
  ])
  socket.write(Buffer.concat([int32(body.length + 4), body]))
  let reply = Buffer.alloc(0)
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
    reply = Buffer.concat([reply, chunk as Buffer])
    if (reply.length >= 4 && reply.length >= reply.readInt32LE()) break
  }
  assert(reply.includes(OK), `MongoDB has answered: ${reply.toString('latin1')}`)
  return reply.toString('latin1')
}

export function documents(address: string): Use {
  let socket: Socket
  return {
    check: async () => {
      socket = connect(27_017, address)
      await once(socket, 'connect')
      await ask(socket, { ping: '' })
    },
    add: (note) => ask(socket, { insert: 'notes', documents: [{ note }] }),
    list: () => ask(socket, { find: 'notes' }),
  }
}
