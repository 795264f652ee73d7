/** The program of a `SocketThread`. */
import { connect, createServer, type Server } from 'node:net'
import { parentPort } from 'node:worker_threads'

/** A server is known by the id of the request that created it. */
export type Request =
  | { readonly type: 'listen' | 'connect'; readonly path: string }
  | { readonly type: 'close'; readonly server: number }

export interface Reply {
  readonly id: number
  readonly error: Error | undefined
  /** The error's `code`, `errno` and `syscall`, which a structured clone drops. */
  readonly fields: object
}

const servers = new Map<number, Server>()

parentPort?.on('message', ([id, request]: [number, Request]) => {
  const reply = (error?: Error): void =>
    parentPort?.postMessage({ id, error, fields: { ...error } } satisfies Reply)
  if (request.type === 'close') {
    servers.get(request.server)?.close(() => reply(void servers.delete(request.server)))
  } else if (request.type === 'listen') {
    const server = createServer((socket) => socket.destroy()).on('error', reply)
    server.listen(request.path, () => reply(void servers.set(id, server)))
  } else {
    const socket = connect(request.path, () => reply(void socket.destroy())).on('error', reply)
  }
})
