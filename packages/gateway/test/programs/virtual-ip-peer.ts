/**
 * The peer of virtual-ip.ts. It runs in its own network namespace and passes sockets from there.
 */
import { createSocket } from 'node:dgram'
import { connect, createServer } from 'node:net'

export type Wanted =
  | { readonly kind: 'server' | 'udp'; readonly port: number }
  | { readonly kind: 'connection'; readonly port: number; readonly host: string }

process.on('message', (wanted: Wanted) => {
  if (wanted.kind === 'connection') {
    const socket = connect(wanted, () => process.send?.('', socket))
    socket.on('error', ({ code }: NodeJS.ErrnoException) => process.send?.(code))
  } else if (wanted.kind === 'server') {
    const server = createServer().listen(wanted.port, '0.0.0.0', () =>
      process.send?.('', server, {}, () => server.close()),
    )
  } else {
    const socket = createSocket('udp4').bind(wanted.port, () =>
      process.send?.('', socket, {}, () => socket.close()),
    )
  }
})
process.on('disconnect', () => process.exit())
process.send?.('')
