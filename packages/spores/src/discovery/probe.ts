/** Runs one health probe over HTTP, over TCP or as a command. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import type { IncomingMessage, RequestOptions } from 'node:http'
import { connectPatiently, openSocket } from '@mycelium/interface/net'
import type { ProbeTarget } from './probe-config.ts'

/** How much of a response's body is read. A longer body counts as complete. */
const BODY_BYTES_MAX = 16_384

/** Resolves if the probe passes, and otherwise rejects with the reason. It ends on `signal`. */
export async function probe(target: ProbeTarget, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted()
  try {
    switch (target.kind) {
      case 'http':
        return await connectPatiently((socket) => probeHttp(target.url, { ...socket, signal }))
      case 'tcp': {
        const socket = await openSocket({ host: target.host, port: target.port }, { signal })
        return void socket.destroy()
      }
      case 'command':
        return await probeCommand(target, signal)
    }
  } catch (error) {
    throw signal.aborted ? signal.reason : error
  }
}

async function probeHttp(url: string, options: RequestOptions): Promise<void> {
  const { get } = await (url.startsWith('https:') ? import('node:https') : import('node:http'))
  // Each probe has its own connection, so that it also tests that the service accepts one.
  const request = get(url, { ...options, agent: false })
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request.on('response', resolve).on('error', reject)
      request.on('close', () => reject(new Error('the connection closed without a response')))
    })
    // A server may send its status before it hangs, and logs an error if the client leaves early.
    let bytes = 0
    for await (const chunk of response as AsyncIterable<Uint8Array>) {
      bytes += chunk.length
      if (bytes >= BODY_BYTES_MAX) break
    }
    const { statusCode = 0 } = response
    if (statusCode < 200 || statusCode > 299) throw new Error(`the HTTP status is ${statusCode}`)
  } finally {
    request.destroy()
  }
}

/** The command gets no variable but `PATH`, because the others may hold this process's secrets. */
async function probeCommand(
  { program, args }: ProbeTarget & { kind: 'command' },
  signal: AbortSignal,
): Promise<void> {
  const env = { PATH: process.env['PATH'] }
  // The command leads its own process group, so that its children can be ended with it.
  const child = spawn(program, args, { stdio: 'ignore', env, cwd: '/', detached: true })
  try {
    const [code, killedBy] = (await once(child, 'exit', { signal })) as [number | null, string]
    if (code !== 0) throw new Error(`${program} ended with ${code ?? killedBy}`)
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw cause
    throw new Error(`${program} or its interpreter does not exist`, { cause })
  } finally {
    if (child.pid !== undefined) killGroup(child.pid)
  }
}

/** Ends what is left of a command. Otherwise each probe could leave one more process behind. */
function killGroup(leader: number): void {
  try {
    process.kill(-leader, 'SIGKILL')
  } catch {
    // The group is empty, or its processes have become another user's.
  }
}
