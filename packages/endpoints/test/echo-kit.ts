/** An echo service that announces its name, and clients for it. */
import type { Socket } from 'node:net'
import type { Endpoint } from '../src/index.ts'
import { connectTo, listenTcp, type Service, until } from './endpoint-kit.ts'

/** Starts a service that sends its name and then echoes. */
export const echo = async (name: string): Promise<Service> =>
  await listenTcp((socket) => {
    socket.write(name)
    socket.pipe(socket)
  })
/** Connects to an endpoint, and returns the socket and the name of the instance behind it. */
export async function reach(endpoint: Endpoint): Promise<{ name: string; socket: Socket }> {
  const socket = await connectTo(endpoint)
  const name = await new Promise<string>((resolve, reject) => {
    socket.once('data', (chunk: Buffer) => resolve(chunk.toString()))
    const close = (): void => reject(new Error('closed'))
    if (socket.closed) close()
    else socket.once('close', close)
  })
  return { name, socket }
}
export const isReset = async (socket: Socket): Promise<boolean> => {
  socket.resume()
  await until(() => socket.closed)
  return (socket.errored as NodeJS.ErrnoException | null)?.code === 'ECONNRESET'
}
