/** Machines for test programs, each in a network namespace of its own. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { Wanted } from './programs/virtual-ip-peer.ts'

export interface Machine {
  readonly pid: number | undefined
  /** Opens a socket in its namespace. */
  readonly get: <Handle>(wanted: Wanted) => Promise<Handle>
}

export function ip(pid: number | undefined, ...lines: string[]): string {
  const args = [`--net=/proc/${pid}/ns/net`, 'ip', '-batch', '-']
  return execFileSync('nsenter', args, { input: lines.join('\n'), encoding: 'utf8' })
}

export async function machine(): Promise<Machine> {
  const line = ['--net', process.execPath, join(import.meta.dirname, 'programs/virtual-ip-peer.ts')]
  const child = spawn('unshare', line, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
  await once(child, 'message')
  const get = async <Handle>(wanted: Wanted): Promise<Handle> => {
    child.send(wanted)
    const [code, handle] = (await once(child, 'message')) as [string, Handle]
    if (code !== '') throw new Error(code)
    return handle
  }
  return { pid: child.pid, get }
}

export async function until(isSo: () => boolean): Promise<void> {
  while (!isSo()) await setTimeout(20)
}
