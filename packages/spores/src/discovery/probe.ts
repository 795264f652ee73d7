/** Runs one health probe over HTTP, over TCP or as a command. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { connect } from 'node:net'
import type { ProbeTarget } from './probe-config.ts'

/** Resolves if the probe passes, and otherwise rejects with the reason. It ends on `signal`. */
export async function probe(target: ProbeTarget, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted()
  try {
    switch (target.kind) {
      case 'http':
        return await probeHttp(target.url, signal)
      case 'tcp':
        return await probeTcp(target, signal)
      case 'command':
        return await probeCommand(target, signal)
    }
  } catch (error) {
    throw signal.aborted ? signal.reason : error
  }
}

async function probeHttp(url: string, signal: AbortSignal): Promise<void> {
  const { get } = await (url.startsWith('https:') ? import('node:https') : import('node:http'))
  // Each probe has its own connection, so that it also tests that the service accepts one.
  const request = get(url, { agent: false, signal })
  try {
    const { statusCode = 0 } = await new Promise<IncomingMessage>((resolve, reject) => {
      request.on('response', resolve).on('error', reject)
      request.on('close', () => reject(new Error('the connection closed without a response')))
    })
    if (statusCode < 200 || statusCode > 299) throw new Error(`the HTTP status is ${statusCode}`)
  } finally {
    request.destroy()
  }
}

async function probeTcp(
  { host, port }: ProbeTarget & { kind: 'tcp' },
  signal: AbortSignal,
): Promise<void> {
  const socket = connect({ host, port })
  try {
    await once(socket, 'connect', { signal })
  } finally {
    socket.destroy()
  }
}

/** The command gets no variable but `PATH`, because the others may hold this process's secrets. */
async function probeCommand(
  { program, args }: ProbeTarget & { kind: 'command' },
  signal: AbortSignal,
): Promise<void> {
  const env = { PATH: process.env['PATH'] }
  // The command leads its own process group, so that a timeout also ends its children.
  const child = spawn(program, args, { stdio: 'ignore', env, cwd: '/', detached: true })
  try {
    const [code, killedBy] = (await once(child, 'exit', { signal })) as [number | null, string]
    if (code !== 0) throw new Error(`${program} ended with ${code ?? killedBy}`)
  } finally {
    const isRunning = child.exitCode === null && child.signalCode === null
    if (isRunning && child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
  }
}
