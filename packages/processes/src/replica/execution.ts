/** One run of a replica's program, from the checkpoint until it has to start again. */
import { Serial } from '@mycelium/interface/serial'
import { nodesOf } from '../core/definition.ts'
import type { Command } from '../core/log-entry.ts'
import { ProgramRun } from '../core/program-run.ts'
import type { ProgramProgress, RunningProgram, StartProgram } from '../core/program.ts'
import { hasVote } from '../core/state-votes.ts'
import { pruneSnapshots, saveSnapshot } from './blobs.ts'
import type { GroupContext } from './replica-context.ts'

/** How long snapshots may differ without a majority before their replicas replay the log. */
const TIE_MS_MAX = 5_000

type Claimed = Extract<Command, { type: 'captured' | 'exited' }>

export interface ExecutionInit {
  readonly program: Parameters<StartProgram>[0]
  /** The position of the program's snapshot. */
  readonly start: number
  readonly progressed: (progress: ProgramProgress) => void
}

export class Execution implements AsyncDisposable {
  readonly run: ProgramRun
  readonly #context: GroupContext
  readonly #program: RunningProgram
  readonly #over = Promise.withResolvers<string>()
  readonly #disk = new Serial()
  /** The positions of the snapshots that the program has yet to take. */
  readonly #requested: number[] = []
  /** The claims that the log does not have yet. */
  #claims: Claimed[] = []
  #pushed: number
  /** The positions of the last two checkpoints. */
  #checkpoints: readonly [former: number, latest: number]
  #tiedSince: number | undefined

  constructor(context: GroupContext, { program, start, progressed }: ExecutionInit) {
    this.#context = context
    this.#pushed = start
    this.#checkpoints = [start, start]
    this.run = new ProgramRun(context.random.below(2 ** 32), start)
    this.#program = context.startProgram(program, {
      progressed: (progress) => {
        this.#record(progress)
        progressed(progress)
      },
      captured: (snapshot) => this.#store(this.#requested.shift()!, snapshot),
      failed: (cause, message) => this.#over.reject(new Error(message, { cause })),
    })
  }

  /**
   * Resolves with the reason to start again from the checkpoint. Rejects if the run has failed,
   * with the `ProgramFailure` as the error's `cause` if the program itself has.
   */
  get over(): Promise<string> {
    return this.#over.promise
  }

  /** Gives the program the new inputs, and acts on the new votes. */
  follow(): void {
    const { run } = this
    const state = this.#context.state()
    const { outvoted } = state.header.votes
    if (outvoted.some((one) => one.node === this.#context.self && one.run === run.id)) {
      return this.#over.resolve('it was outvoted')
    }
    const { start } = state
    if (start > this.#checkpoints[1]) {
      this.#checkpoints = [this.#checkpoints[1], start]
      this.#onDisk(() => pruneSnapshots(this.#context, start))
    }
    // The second condition bounds the queue of a program that is slower than the other two.
    if (this.#pushed < start || run.position < this.#checkpoints[0]) {
      return this.#over.resolve('it has fallen behind the snapshots')
    }
    const inputs = state.inputsFrom(this.#pushed)
    for (const { type } of inputs) {
      this.#pushed++
      if (type === 'snapshot') this.#requested.push(this.#pushed)
    }
    if (inputs.length > 0 && !run.exit) this.#program.push(inputs)
  }

  /** Repeats the claims that were lost, and ends a run whose snapshot finds no majority. */
  tick(): void {
    const { self, clock } = this.#context
    const state = this.#context.state()
    const { snapshotVotes, exitVotes, pendingPosition } = state.header.votes
    this.#claims = this.#claims.filter((claim) =>
      claim.type === 'exited'
        ? !hasVote(exitVotes, { ...claim, node: self })
        : claim.position >= state.start && !hasVote(snapshotVotes, { ...claim, node: self }),
    )
    for (const claim of this.#claims) this.#send(claim)
    const open = snapshotVotes.filter(({ position }) => position === pendingPosition)
    const isTied =
      open.some(({ run }) => run === this.run.id) && open.some(({ node }) => node !== self)
    this.#tiedSince = isTied ? (this.#tiedSince ?? clock.now()) : undefined
    if (clock.now() - (this.#tiedSince ?? Infinity) > TIE_MS_MAX) {
      this.#over.resolve('no other replica has confirmed its snapshot')
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#over.resolve('it has stopped')
    await this.#program.stop()
    await this.#disk.run(() => {})
  }

  #record(progress: ProgramProgress): void {
    const { run } = this
    const hadExited = run.exit !== undefined
    run.record(progress, this.#context.state().header.sessions)
    if (hadExited || run.exit === undefined) return
    this.#claim({ type: 'exited', run: run.id, position: run.position, ...run.exit })
  }

  #store(position: number, snapshot: Uint8Array): void {
    this.#onDisk(async () => {
      if (position < this.#context.state().start) return
      const blob = await saveSnapshot(this.#context, position, snapshot)
      this.#claim({
        type: 'captured',
        run: this.run.id,
        position,
        blob,
        sizeBytes: snapshot.length,
      })
    })
  }

  #onDisk(work: () => Promise<void>): void {
    this.#disk.run(work).catch(this.#over.reject)
  }

  #claim(claim: Claimed): void {
    this.#claims.push(claim)
    this.#send(claim)
  }

  #send(command: Claimed): void {
    const { network, id } = this.#context
    for (const node of nodesOf(this.#context.definition())) {
      network.send(node, id, { type: 'propose', command })
    }
  }
}
