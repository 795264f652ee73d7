/**
 * One member of a replicated state machine, from its start to its stop. It creates the log with the
 * other members or copies it from them, applies its decisions, and proposes the submitted commands.
 * If it has lost its directory, and with it its vote key, it asks the others to accept a new key.
 */
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import type { ConsensusDeps, Decision, Proposal } from '../consensus-types.ts'
import { Member } from '../consensus.ts'
import { STATE_BYTES_MAX, STATE_SAVE_HEIGHTS } from '../constants.ts'
import type { Change } from '../core/entry.ts'
import type { Lineage, LogGenesis } from '../core/lineage.ts'
import { encodeMemberChange } from '../core/members.ts'
import { unlessRefused } from '../core/signed.ts'
import { createSeat } from '../documents.ts'
import type { Platform } from '../driver.ts'
import {
  ConsensusClosedError,
  DivergedError,
  ExpiredError,
  RejectedError,
  SupersededError,
  VoteFolderError,
} from '../errors.ts'
import type { Resolved } from '../verifier-types.ts'
import { Waiters } from '../waiters.ts'
import { decode, encode, integer, pair, text } from '../wire.ts'
import { checkNewSeat } from './new-seat.ts'
import { Founder, type Files } from './founder.ts'
import type { ConsensusServiceEvents, ConsensusServiceStatus, Receipt } from './service-types.ts'
import { decodeTransition, STATE_KEY, type StateMachine } from './state-machine.ts'
import type { State } from './state.ts'
import { Submissions, type Submission } from './submissions.ts'
import { Turns } from './turns.ts'

/** The file `state`: the height of a change, and the state after it. */
const SAVED_STATE = pair(integer(1), text(STATE_BYTES_MAX))

type Events = ConsensusServiceEvents<unknown>
export type ReplicaEvent = {
  [Type in keyof Events]: [type: Type, detail: Events[Type]]
}[keyof Events]

export interface StateReplicaDeps extends Resolved<Omit<ConsensusDeps, 'approve' | 'compute'>> {
  readonly files: Files
  readonly platform: Platform
  readonly emit: (...event: ReplicaEvent) => void
  /** The started replica of the log before this one, whose last state is this log's first. */
  readonly previous?: StateReplica | undefined
}

export interface StateReplicaInit {
  /** The genesis, still without the members' vote keys. */
  readonly draft: LogGenesis
  readonly machine: StateMachine
  readonly viewMs: number
  /**
   * The height at which this log has ended. The replica then approves and proposes nothing. It only
   * learns the log up to there, and serves it to members that have lost their directory.
   */
  readonly lastHeight?: bigint | undefined
}

export class StateReplica {
  readonly #deps: StateReplicaDeps
  readonly #init: StateReplicaInit
  readonly #stopping = new AbortController()
  readonly #submissions = new Submissions()
  readonly #progress = new Waiters<void>()
  readonly #turns: Turns
  /** The replica of the previous log, until this one has taken over its state. */
  #previous: StateReplica | undefined
  #founder: Founder | undefined
  #member: Member | undefined
  /** The state after `#height`. */
  #state: State
  #height = 0n
  /** The height of the log in the directory, as it was before this run. */
  #storedHeight = 0n
  #savedHeight = 0n
  /** Whether the log in the directory has been applied. */
  #isOpen = false
  #work: Promise<unknown> | undefined

  constructor(deps: StateReplicaDeps, init: StateReplicaInit) {
    this.#deps = deps
    this.#init = init
    this.#previous = deps.previous
    this.#turns = new Turns({ ...deps, signal: this.#stopping.signal }, init.viewMs)
    this.#state = init.machine.load(deps.previous ? '{}' : init.machine.initial)
  }

  get state(): State {
    return this.#previous?.state ?? this.#state
  }

  get status(): ConsensusServiceStatus {
    const unreachable = Object.fromEntries(this.#founder?.problems ?? [])
    return { phase: this.#phase, height: this.#height, unreachable }
  }

  /** Resolves when the directory has been read. It waits for no other member. */
  async start(): Promise<void> {
    const { signal } = this.#stopping
    const founderDeps = { ...this.#deps, crypto: this.#deps.platform.crypto, signal }
    const founder = await Founder.open(founderDeps, this.#init.draft, createSeat(this.#deps))
    this.#founder = founder
    const { previous } = this.#deps
    if (previous !== undefined && !founder.isFounded) previous.#checkEnd()
    const isStored = founder.isFounded && (previous === undefined || previous.#hasEnded)
    const opened = this.#inherit().then(async () => this.#open(await founder.found()))
    if (isStored) this.#storedHeight = (await opened).status.height
    const run = async (member: Member): Promise<unknown> => {
      const loops = [this.#follow(member)]
      if (this.#init.lastHeight === undefined) {
        loops.push(this.#propose(member), this.#registerVoteKey(member))
      }
      return await Promise.all(loops.map((loop) => loop.catch(this.#fail)))
    }
    this.#work = opened.then(run, this.#fail)
  }

  /** Stops the replica. It must not overlap with `start`. */
  async stop(): Promise<void> {
    this.#end(new ConsensusClosedError(undefined, 'the service is stopped'))
    await Promise.all([this.#member?.stop(), this.#work])
  }

  async ready(options: AbortOptions): Promise<void> {
    await this.#until(() => this.#phase === 'voting', options.signal)
    await this.submit(undefined, options)
  }

  /** @param command - as JSON. Without one, the call only waits for a decision. */
  async submit(
    command: string | undefined,
    { signal }: AbortOptions = {},
  ): Promise<Receipt<unknown>> {
    this.#stopping.signal.throwIfAborted()
    const receipt = this.#submissions.add(command, signal)
    this.#notify()
    return await receipt
  }

  lineage(): Lineage {
    this.#stopping.signal.throwIfAborted()
    if (this.#isOpen && this.#member !== undefined) return this.#member.lineage()
    throw new ConsensusClosedError(undefined, 'the log is not founded yet: await ready() first')
  }

  get #phase(): ConsensusServiceStatus['phase'] {
    const { signal } = this.#stopping
    if (signal.aborted) return (signal.reason as Error).cause === undefined ? 'stopped' : 'failed'
    if (!this.#isOpen) return 'founding'
    return this.#member?.status.role === 'member' ? 'voting' : 'rejoining'
  }

  get #hasEnded(): boolean {
    return this.#isOpen && this.#height === this.#init.lastHeight
  }

  /** Returns the height up to which the decided changes count. */
  #heightOf({ status: { height } }: Member): bigint {
    const { lastHeight = height } = this.#init
    return height < lastHeight ? height : lastHeight
  }

  /** Refuses to end the log below its stored height. The next log needs every member to agree. */
  #checkEnd(): void {
    const { lastHeight = this.#storedHeight } = this.#init
    if (this.#storedHeight <= lastHeight) return
    throw new VoteFolderError(
      `refoundedAt ends the log at height ${lastHeight}, but this member has it up to ` +
        `${this.#storedHeight}: give all members the greatest height that any of them has`,
    )
  }

  /** Waits for the last state of the previous log, if there is one. */
  async #inherit(): Promise<void> {
    const { previous } = this.#deps
    if (previous === undefined) return
    const { signal } = previous.#stopping
    signal.addEventListener('abort', () => this.#fail(signal.reason))
    await previous.#until(() => previous.#hasEnded, this.#stopping.signal)
    this.#state = previous.#state
    this.#previous = undefined
  }

  async #open(genesis: LogGenesis): Promise<Member> {
    const { platform, emit } = this.#deps
    this.#stopping.signal.throwIfAborted()
    const approve: ConsensusDeps['approve'] = (proposal, { signal }) =>
      this.#approve(proposal, signal)
    const member = new Member(
      { ...this.#deps, approve },
      { genesis, viewMs: this.#init.viewMs },
      platform,
    )
    this.#member = member
    member.addEventListener('height', () => this.#notify())
    member.addEventListener('error', ({ detail }) => this.#fail(detail))
    member.addEventListener('evidence', ({ detail }) => emit('evidence', detail))
    member.addEventListener('approve:error', ({ detail }) => emit('approve:error', detail))
    await member.start()
    const height = this.#heightOf(member)
    await this.#restore(member)
    await this.#applyUpTo(member, height)
    this.#isOpen = true
    this.#notify()
    return member
  }

  /** Takes the saved state if the log confirms it. It only saves time, so any other is ignored. */
  async #restore(member: Member): Promise<void> {
    const bytes = await this.#deps.files.read('state')
    const saved = bytes && unlessRefused(() => decode(SAVED_STATE, bytes, bytes.length))
    if (saved === undefined || saved[0] > this.#heightOf(member)) return
    const [height, state] = [BigInt(saved[0]), this.#load(saved[1])]
    for await (const { key, data } of member.decisions({ after: height - 1n, until: height })) {
      if (key !== STATE_KEY || decodeTransition(data).state !== state?.hash) continue
      this.#state = state
      this.#height = this.#savedHeight = height
    }
  }

  #load(json: string): State | undefined {
    try {
      return this.#init.machine.load(json)
    } catch {
      return undefined // The file is damaged, and the log has all that it held.
    }
  }

  async #follow(member: Member): Promise<never> {
    for (;;) {
      await this.#until(() => this.#heightOf(member) > this.#height)
      await this.#applyUpTo(member, this.#heightOf(member))
    }
  }

  async #applyUpTo(member: Member, until: bigint): Promise<void> {
    const { signal } = this.#stopping
    for await (const decision of member.decisions({ after: this.#height, until, signal })) {
      if (decision.key === STATE_KEY) await this.#apply(decision)
    }
    // A stopped member ends its decisions early.
    signal.throwIfAborted()
    this.#height = until
    this.#notify()
  }

  async #apply(decision: Decision): Promise<void> {
    const { height, proposer, certificate, data } = decision
    try {
      this.#init.machine.run(this.#state, decision, 'decided').commit()
    } catch (cause) {
      throw new DivergedError(Number(height) + 1, { cause })
    }
    this.#height = height
    this.#turns.served(proposer, Number(height))
    const { commands } = decodeTransition(data)
    if (this.#isOpen && commands.length > 0) {
      this.#deps.emit('change', { height, proposer, commands, certificate })
    }
    if (height - this.#savedHeight < STATE_SAVE_HEIGHTS) return
    this.#savedHeight = height
    await this.#deps.files.write('state', encode(SAVED_STATE, [Number(height), this.#state.json]))
  }

  /**
   * Approves a change or throws. If the state has changed since `proposal.after`, the change is
   * superseded, and the member has cancelled this call and ignores its answer.
   */
  async #approve(proposal: Proposal, signal: AbortSignal): Promise<true> {
    const isLive = this.#init.lastHeight === undefined
    await this.#until(() => isLive && this.#isOpen && this.#height >= proposal.after, signal)
    if (proposal.key === STATE_KEY) await this.#turns.wait(proposal.proposer, signal)
    signal.throwIfAborted()
    if (proposal.key === STATE_KEY) this.#init.machine.run(this.#state, proposal, 'proposed')
    else checkNewSeat(proposal, this.lineage())
    return true
  }

  async #propose(member: Member): Promise<never> {
    const { clock } = this.#deps
    for (;;) {
      await this.#until(() => !this.#submissions.isEmpty)
      // The calls of one tick share a change.
      await pause(0, this.#stopping.signal, clock)
      const batch = this.#submissions.oldest()
      if (batch.length > 0) await this.#proposeBatch(member, batch)
    }
  }

  /**
   * Proposes the commands that the state allows. The others are rejected only when that change is
   * decided, even if it is empty, because only this shows that the state was the latest.
   */
  async #proposeBatch(member: Member, batch: readonly Submission[]): Promise<void> {
    const self: NodeId = this.#deps.transport.self
    const commands = batch.flatMap(({ command }) => command ?? [])
    const { data, outcomes } = this.#init.machine.draft(this.#state, commands, self)
    const decision = await this.#decide(member, { key: STATE_KEY, data }).catch(errorOf)
    this.#stopping.signal.throwIfAborted()
    if (decision === undefined) return this.#turns.claim(Number(this.#height))
    let index = 0
    for (const submission of batch) {
      const outcome = submission.command === undefined ? { result: undefined } : outcomes[index++]
      if (outcome === undefined) continue
      if (decision instanceof Error) this.#submissions.settle(submission, decision)
      else if (outcome instanceof Error) {
        this.#submissions.settle(
          submission,
          new RejectedError(STATE_KEY, [self], { cause: outcome }),
        )
      } else {
        const { height, certificate } = decision
        this.#submissions.settle(submission, { height, certificate, ...outcome })
      }
    }
  }

  /**
   * Has the members decide this directory's vote key, unless they know it. The key votes from the
   * height after that decision on. That decision is newer than the key, so the lost directory had
   * not applied it, and cannot have voted above its height.
   */
  async #registerVoteKey(member: Member): Promise<never> {
    const change = encodeMemberChange({ type: 'seat', seat: createSeat(this.#deps) })
    for (;;) {
      await this.#until(() => member.status.role !== 'member')
      await this.#decide(member, change).catch((error: unknown) => {
        if (!(error instanceof ExpiredError)) throw error
      })
    }
  }

  /** Resolves when a change is applied here, or with `undefined` when one that came first is. */
  async #decide(member: Member, change: Change): Promise<Decision | undefined> {
    const after = this.#height
    const decision = await member.decide(change, { after }).catch((error: unknown) => {
      if (error instanceof SupersededError) return undefined
      throw error
    })
    const height = decision?.height ?? member.status.height
    await this.#until(() => this.#height >= height && this.#height > after)
    return decision
  }

  async #until(holds: () => boolean, signal?: AbortSignal): Promise<void> {
    for (;;) {
      this.#stopping.signal.throwIfAborted()
      if (holds()) return
      await this.#progress.wait('progress', signal)
    }
  }

  #notify(): void {
    this.#progress.resolve('progress', () => {})
  }

  readonly #fail = (error: unknown): void => {
    if (this.#stopping.signal.aborted) return
    // The member rejects its calls with this wrapper before it emits the error itself.
    const cause = errorOf(error instanceof ConsensusClosedError ? (error.cause ?? error) : error)
    this.#end(new ConsensusClosedError({ cause }, 'the service has failed'))
    void this.#member?.stop()
    this.#deps.emit('error', cause)
  }

  #end(reason: Error): void {
    this.#stopping.abort(reason)
    this.#submissions.rejectAll(reason)
    this.#notify()
  }
}
