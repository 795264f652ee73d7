import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { embed } from '@mycelium/interface/embed'
import { PASST_GID } from './constants.ts'
import { runAsArguments } from './core/passt-user.ts'

/** It is missing where the kernel has no user namespaces, without which passt does not run. */
const GID_MAP = '/proc/self/gid_map'

const CONNECTOR = embed('./guest-connection-main.ts', import.meta.url)

/** Returns the arguments that put passt into its group, or none if this process cannot do that. */
export function passtUserArguments(): readonly string[] {
  const mayChangeGroup = process.geteuid?.() === 0 && existsSync(GID_MAP)
  return mayChangeGroup ? runAsArguments(readFileSync(GID_MAP, 'utf8')) : []
}

/**
 * Opens a TCP connection to which the machine's firewall applies the rules for guests. Those know a
 * guest by the group of passt. A socket keeps the group of its creator, so a child opens it.
 *
 * @param ip - an IPv4 address
 * @returns a socket that may be half open
 */
export async function connectAsGuest(
  { ip, port }: { readonly ip: string; readonly port: number },
  { signal }: { readonly signal: AbortSignal },
): Promise<Socket> {
  if (passtUserArguments().length === 0) {
    const socket = connect({ host: ip, port, allowHalfOpen: true, signal })
    await once(socket, 'connect')
    return socket
  }
  const child = spawn(process.execPath, ['--eval', CONNECTOR, '--', ip, String(port)], {
    ...{ gid: PASST_GID, cwd: '/', signal, killSignal: 'SIGKILL' },
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  })
  const { promise, resolve, reject } = Promise.withResolvers<Socket>()
  child.on('error', reject).on('close', () => reject(new Error('the connecting process ended')))
  child.on('message', (message, socket) => {
    // SAFETY: the child sends no other handle than its socket.
    if (socket) resolve(Object.assign(socket as Socket, { allowHalfOpen: true }))
    else reject(new Error(message as string))
    child.kill('SIGKILL')
  })
  return await promise
}
