/** The admin socket of a test node. It has only the routes of commands, for their clients. */
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { json } from 'node:stream/consumers'
import type { Failure } from '../commands/remote-error.ts'
import type { HandlerOptions } from '../commands/command-spec.ts'
import { codeOf } from '../errors.ts'
import { FramedSocket } from '../commands/framed-socket.ts'
import { explainError } from '../remedy.ts'

const COMMAND_PATH = '/v1/commands/'
/** A daemon has a status for each exit code. This one is that of any other failure. */
const FAILED = 500

type Call = (name: string, input: object, options: HandlerOptions) => Promise<unknown>

export function failureOf(error: unknown): Failure {
  return { code: codeOf(error), ...explainError(error) }
}

export async function serveAdminSocket(path: string, call: Call): Promise<Disposable> {
  const run = async (request: IncomingMessage, input: Promise<unknown>, options: HandlerOptions) =>
    (await call(request.url?.slice(COMMAND_PATH.length) ?? '', (await input) as object, options)) ??
    {}
  const sockets = new Set<Socket>()
  const server = createServer((request, response) => {
    const gone = new AbortController()
    response.once('close', () => gone.abort(new Error('the client disconnected')))
    run(request, json(request), { signal: gone.signal }).then(
      (result) => response.end(JSON.stringify(result)),
      (error) => response.writeHead(FAILED).end(JSON.stringify({ error: failureOf(error) })),
    )
  })
  server.on('connection', (socket) => sockets.add(socket.on('close', () => sockets.delete(socket))))
  server.on('connect', (request, socket, head) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    const frames = new FramedSocket(socket, head)
    run(request, frames.receive(), { signal: frames.closed, conversation: frames })
      .then(
        (result) => frames.write('result', result),
        (error) => frames.write('failure', { status: FAILED, error: failureOf(error) }),
      )
      .catch(() => socket.destroy()) // the client has disconnected
  })
  await once(server.listen(path), 'listening')
  return {
    [Symbol.dispose]: () => {
      server.close()
      for (const socket of sockets) socket.destroy()
    },
  }
}
