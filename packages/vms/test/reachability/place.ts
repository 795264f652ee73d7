import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { Verbs } from './programs/place.ts'

const PROGRAM = fileURLToPath(new URL('programs/place.ts', import.meta.url))

type Message = { readonly heard: string } | { id: number; result?: unknown; error?: string }

/** The test's end of programs/place.ts. Its network namespace goes with its last process. */
export class Place {
  readonly #child: ChildProcess
  readonly #asked = new Map<number, PromiseWithResolvers<unknown>>([[0, Promise.withResolvers()]])
  /** Until then `namespace` leads to that of the test. */
  readonly ready = this.#asked.get(0)?.promise
  readonly namespace: string

  /** @param beside - shares its namespace, instead of a new one */
  constructor(heard: Set<string>, beside?: Place) {
    const line = [process.execPath, '--conditions=@mycelium/source', PROGRAM]
    const [command, option] = beside ? ['nsenter', `--net=${beside.namespace}`] : ['unshare', '-n']
    this.#child = spawn(command, [option, ...line], {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      serialization: 'advanced',
    })
    this.namespace = `/proc/${this.#child.pid}/ns/net`
    this.#child.on('message', (message: Message) => {
      if ('heard' in message) heard.add(message.heard)
      else if (message.error === undefined) this.#asked.get(message.id)?.resolve(message.result)
      else this.#asked.get(message.id)?.reject(new Error(message.error))
    })
  }

  async ask<Verb extends keyof Verbs>(
    verb: Verb,
    ...args: Parameters<Verbs[Verb]>
  ): Promise<Awaited<ReturnType<Verbs[Verb]>>> {
    await this.ready
    const [id, asked] = [this.#asked.size, Promise.withResolvers<unknown>()]
    this.#asked.set(id, asked)
    this.#child.send({ id, verb, args })
    return (await asked.promise) as Awaited<ReturnType<Verbs[Verb]>>
  }

  /** Runs lines of shell in its namespace. @returns what they have printed */
  async run(...lines: string[]): Promise<string> {
    await this.ready
    const words = [`--net=${this.namespace}`, 'sh', '-ec', lines.join('\n')]
    return (await promisify(execFile)('nsenter', words)).stdout.trim()
  }

  async end(how?: 'kill'): Promise<void> {
    if ((this.#child.exitCode ?? this.#child.signalCode) !== null) return
    if (how) this.#child.kill('SIGKILL')
    else this.#child.disconnect()
    await once(this.#child, 'exit')
  }
}
