/**
 * Keeps one HTTP connection to each address among its arguments. For each line of its input, it
 * sends one request on every connection, and prints the waits in ms. A broken one has `null`.
 */
import { connect } from 'node:net'
import { createInterface } from 'node:readline'

const PORT = 8_080

const requests = process.argv.slice(2).map((host) => {
  const socket = connect(PORT, host).setNoDelay()
  let answered: (isOk: boolean) => void = () => {}
  socket.on('data', (bytes) => answered(bytes.includes('HTTP/1.1 204')))
  socket.on('error', ({ message }) => console.error(`${host}: ${message}`))
  socket.on('close', () => answered(false))
  return async (): Promise<number | null> => {
    const { promise, resolve } = Promise.withResolvers<boolean>()
    answered = resolve
    const sentAt = performance.now()
    if (socket.destroyed) return null
    socket.write('GET / HTTP/1.1\r\nHost: project\r\n\r\n')
    return (await promise) ? Math.round(performance.now() - sentAt) : null
  }
})

for await (const _ of createInterface({ input: process.stdin })) {
  console.log(JSON.stringify(await Promise.all(requests.map((request) => request()))))
}
process.exit()
