/** Runs the data commands of the command line against the component and a native engine. */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createServer as createTlsServer } from 'node:tls'
import { codeOf } from '@mycelium/component'
import { type Act, type CommandContext, pathsOf } from '@mycelium/component/cli'
import { FramedSocket } from '@mycelium/component/conversation'
import { messageOf } from '@mycelium/interface/errors'
import { Command } from 'commander'
import { onTestFinished } from 'vitest'
import { addDataCommands } from '../../src/component/cli/data-commands.ts'
import { type Commands, PROJECT_COMMANDS } from '../../src/component/commands.ts'
import type { NativeEngine } from '../../src/testing.ts'
import { makeEngineIdentity } from '../component/fake-engine.ts'
import { deployed, type ProjectsKit } from '../component/projects-kit.ts'

export interface CommandKit {
  readonly kit: ProjectsKit
  /** Returns a path in a temporary directory. */
  readonly local: (name: string) => string
  /** Runs a command, and returns the lines of its result. */
  readonly mycelium: (...words: string[]) => Promise<string[]>
  /** The lines that commands have written to standard error. */
  readonly notes: string[]
  /** Aborting it ends the commands, as a signal does. */
  readonly ended: AbortController
}

export async function startCommands(native: NativeEngine): Promise<CommandKit> {
  const kit = await deployed()
  const dataDir = mkdtempSync(join(tmpdir(), 'mycelium-data-'))
  onTestFinished(() => rmSync(dataDir, { recursive: true }))
  await serveEngine(kit, native)
  await serveCommands(kit, pathsOf({ dataDir }).socket)
  const notes: string[] = []
  const ended = new AbortController()
  async function mycelium(...words: string[]): Promise<string[]> {
    const lines: string[] = []
    const context: Partial<CommandContext> = {
      signal: ended.signal,
      isLive: true,
      print: (line) => void lines.push(line),
      note: (line) => void notes.push(line),
      result: (_schema, _value, table) => void lines.push(...table()),
    }
    const act: Act =
      (action) =>
      async (...given) =>
        void (await action(given.at(-2) as never, context as CommandContext))
    const program = new Command().exitOverride()
    addDataCommands(program, act)
    await program.parseAsync([...words, '--data-dir', dataDir], { from: 'user' })
    return lines
  }
  return { kit, local: (name) => join(dataDir, name), mycelium, notes, ended }
}

/** Puts TLS in front of the engine, as in a guest. */
async function serveEngine(kit: ProjectsKit, native: NativeEngine): Promise<void> {
  const { fingerprint, ...identity } = makeEngineIdentity()
  const server = createTlsServer(identity, (outer) => {
    const inner = connect({ path: native.socketPath, allowHalfOpen: true })
    outer.allowHalfOpen = true
    outer.on('error', () => {}).on('close', () => inner.destroy())
    inner.on('error', () => outer.destroy())
    outer.setNoDelay().pipe(inner).pipe(outer)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const { port } = server.address() as AddressInfo
  kit.namedCertificate = fingerprint
  kit.connect = async () => {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true, allowHalfOpen: true })
    await once(socket, 'connect')
    return socket
  }
}

/** Serves the component's streamed commands on an admin socket. */
async function serveCommands({ component }: ProjectsKit, path: string): Promise<void> {
  async function serve(name: keyof Commands, conversation: FramedSocket): Promise<void> {
    const { input, output } = PROJECT_COMMANDS[name]
    const handler = component.handlers[name] as (...args: unknown[]) => Promise<unknown>
    // A command gives up on a daemon that sends no heartbeat.
    const pulse = setInterval(() => void conversation.write('pulse', {}).catch(() => {}), 1_000)
    conversation.closed.addEventListener('abort', () => clearInterval(pulse))
    try {
      const options = { conversation, signal: conversation.closed }
      const result = await handler(input.parse(await conversation.receive()), options)
      await conversation.write('result', output.parse(result))
    } catch (cause) {
      const error = { code: codeOf(cause), message: messageOf(cause) }
      await conversation.write('failure', { error, status: 500 })
    }
  }
  const server = createHttpServer().on('connect', ({ url = '' }, socket, head) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    const name = url.split('/').at(-1) as keyof Commands
    // The answer fails if the caller is gone.
    serve(name, new FramedSocket(socket as Socket, head)).catch(() => {})
  })
  await once(server.listen(path), 'listening')
  onTestFinished(() => void server.close())
}
