/** A program that runs one copy of a module behind a socket, without a log or votes. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { type ProgramEvent, type ProgramOutput, startProgram } from '@mycelium/processes'
import { serveProcedures } from '@mycelium/test-support/namespace-process'
import type { Address } from './load.ts'

/** Delivery is confirmed in steps of this size, since each confirmation wakes the program. */
const DELIVERY_BYTES = 65_536
const SETTINGS = {
  files: [],
  args: ['counter'],
  env: [],
  listens: true,
  memoryBytesMax: 2 ** 28,
  computeMsMax: 30_000,
}

/** @param module - a prepared module that sets no timers */
async function serve(module: Uint8Array): Promise<Address> {
  const sockets = new Map<number, Socket>()
  const push = (event: ProgramEvent): void => program.push([{ ...event, atMs: Date.now() }])
  const deliver = (output: ProgramOutput): void => {
    if (output.type === 'end') sockets.get(output.stream)?.end()
    if (output.type !== 'data') return
    const { stream, offset, bytes } = output
    sockets.get(stream)?.write(bytes)
    if ((offset % DELIVERY_BYTES) + bytes.length >= DELIVERY_BYTES)
      push({ type: 'delivered', stream, offset: offset + bytes.length })
  }
  const program = startProgram(
    { ...SETTINGS, module, seed: randomBytes(32), startMs: Date.now() },
    {
      progressed: ({ outputs }) => outputs.forEach(deliver),
      captured: () => {},
      failed: (_, message) => {
        throw new Error(`the module has failed: ${message}`)
      },
    },
  )
  // The first three numbers belong to the standard streams.
  let nextStream = 3
  const server = createServer({ noDelay: true, allowHalfOpen: true }, (socket) => {
    const stream = nextStream++
    sockets.set(stream, socket)
    push({ type: 'connect', stream })
    socket.on('data', (bytes: Buffer) => push({ type: 'data', stream, bytes }))
    socket.on('end', () => push({ type: 'end', stream }))
    socket.on('error', () => {}) // the close follows
    socket.on('close', () => {
      sockets.delete(stream)
      push({ type: 'reset', stream })
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { address: host, port } = server.address() as AddressInfo
  return { host, port }
}

const procedures = { serve }
export type ServerProcedures = typeof procedures
serveProcedures(procedures)
