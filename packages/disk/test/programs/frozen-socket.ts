/**
 * Creates a socket on a frozen file system, and meanwhile locks a directory on another one.
 *
 * usage: frozen-socket.ts FROZEN OTHER
 */
import { statSync } from 'node:fs'
import { lockFolder } from '../../src/folder-lock.ts'
import { SocketThread } from '../../src/socket-thread.ts'

const [frozen = '', other = ''] = process.argv.slice(2)
using thread = SocketThread.for(statSync(frozen, { bigint: true }).dev)
const listening = thread.listen(`${frozen}/socket`).then(() => process.stdout.write('listening\n'))
if (await lockFolder(other, 'other')) process.stdout.write('locked the other\n')
await listening
