import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { cpuSecondsOf } from '@mycelium/test-support/cpu-time'
import type { Answer, Question } from './answering.ts'
import type { Namespace } from '@mycelium/test-support/shaped-network'

/** A child process of the benchmark, which takes commands over IPC. */
export class Program<Order> implements AsyncDisposable {
  readonly #child: ChildProcess
  readonly #exited: Promise<unknown>
  readonly #asked = new Map<number, PromiseWithResolvers<unknown>>()
  readonly #awaited = new Map<string, PromiseWithResolvers<void>>()
  #questions = 0

  /** @param namespace - the network namespace to run in; by default that of this process */
  constructor(program: URL, config: unknown, namespace?: Namespace) {
    const args = [...process.execArgv, fileURLToPath(program), JSON.stringify(config)]
    const [command, rest] = namespace?.commandLine(process.execPath, args) ?? [
      process.execPath,
      args,
    ]
    this.#child = spawn(command, rest, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
    this.#child.on('message', (answer: Answer) => this.#take(answer))
    this.#exited = once(this.#child, 'exit').then(([code, signal]) => {
      this.#fail(new Error(`${basename(program.pathname)} has ended: ${signal ?? code}`))
    })
  }

  /** Returns the process's user and system CPU time so far, in milliseconds. */
  processorMs(): number {
    return cpuSecondsOf(this.#child.pid ?? 0) * 1_000
  }

  async ask<Report>(order: Order): Promise<Report> {
    const id = this.#questions++
    const asked = Promise.withResolvers<unknown>()
    this.#asked.set(id, asked)
    this.#child.send({ id, order } satisfies Question<Order>)
    return (await asked.promise) as Report
  }

  /** Resolves when the process next emits `event`. */
  async told(event: string): Promise<void> {
    const awaited = this.#awaited.get(event) ?? Promise.withResolvers<void>()
    this.#awaited.set(event, awaited)
    await awaited.promise
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#exited
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.connected) this.#child.disconnect()
    await this.#exited
  }

  #take(answer: Answer): void {
    if ('event' in answer) {
      this.#awaited.get(answer.event)?.resolve()
      this.#awaited.delete(answer.event)
      return
    }
    const asked = this.#asked.get(answer.id)
    this.#asked.delete(answer.id)
    if ('failure' in answer) asked?.reject(new Error(answer.failure))
    else asked?.resolve(answer.report)
  }

  #fail(error: Error): void {
    for (const { reject } of [...this.#asked.values(), ...this.#awaited.values()]) reject(error)
    this.#asked.clear()
    this.#awaited.clear()
  }
}
