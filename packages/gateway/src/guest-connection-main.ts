/** The child of `connectAsGuest`. It connects to its arguments, and hands the socket over. */
import { connect } from 'node:net'

const [, ip, port] = process.argv
// The socket is paused, so that this process reads nothing of the server.
const socket = connect(Number(port), ip).pause()
socket.on('connect', () => process.send?.('connected', socket))
socket.on('error', ({ message }) => process.send?.(message))
process.on('disconnect', () => process.exit())
