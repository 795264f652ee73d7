import { connect } from 'node:net'

/** Returns whether a process is listening on a Unix socket. */
export async function isAnswering(path: string): Promise<boolean> {
  return await new Promise((resolve) => {
    const socket = connect({ path })
    socket.once('connect', () => {
      socket.destroy()
      resolve(true)
    })
    socket.once('error', () => resolve(false))
  })
}
