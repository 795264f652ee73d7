/**
 * Decides at the leader when the extensions may be enabled, and keeps older versions out of the
 * group from then on. They are enabled at their first use, so until then a member can go back to an
 * older version. Meanwhile the leader records who supports them in an ordinary key, so that a
 * member that is down at the first use does not prevent it.
 */
import type { KeyValue, MonotonicMs, NodeId } from '@mycelium/interface'
import { SUPPORTED_FRESH_MS, REASON_BYTES_MAX, UNSUPPORTED_FRESH_MS } from '../../constants.ts'
import type { Command, PrimaryAnswer } from '../protocol/model.ts'
import { type CommandOutcome, failed } from '../protocol/outcomes.ts'
import type { Extensions } from '../protocol/extensions.ts'

/** The members that supported the extensions when they last answered, one in each line. */
const ABLE_KEY = 'primary/extensions'
/** How long a first use waits for the answer of a recorded member. */
const PATIENCE_MS = 1_000
/** How long a verdict is valid, in ms. A first use needs a recent one. */
const FRESH = { able: SUPPORTED_FRESH_MS, unable: UNSUPPORTED_FRESH_MS } as const
const FRESH_AT_USE = { able: PATIENCE_MS, unable: 250 } as const

/** What a node's answers say of its version. */
export type Support = 'able' | 'older' | 'silent'

export interface GatePorts {
  readonly self: NodeId
  readonly state: {
    readonly extensions: Extensions | undefined
    get(key: string): KeyValue | undefined
  }
  /** Returns the other nodes that are replicas or candidates. */
  replicas(now: MonotonicMs): readonly NodeId[]
  /** Returns the other nodes that may offer themselves later, such as the connected ones. */
  peers(): readonly NodeId[]
  probe(node: NodeId, settle: (support: Support) => void): void
  propose(command: Command, settle: (kind: CommandOutcome['kind']) => void): void
}

interface Probe {
  readonly at: MonotonicMs
  /** Undefined while the answer is pending. */
  support?: Support
  /** When the verdict was first used. It ages from then on, because a probe may take seconds. */
  usedAt?: MonotonicMs
}

export class ExtensionsGate {
  readonly #ports: GatePorts
  readonly #probes = new Map<NodeId, Probe>()
  #isOpening = false
  #isRecording = false

  constructor(ports: GatePorts) {
    this.#ports = ports
  }

  /** Handles the loss of leadership. */
  lost(): void {
    this.#isOpening = false
    this.#probes.clear()
  }

  /** True once the entry that enables the extensions is proposed. */
  get isOpen(): boolean {
    return this.#isOpening || this.#ports.state.extensions !== undefined
  }

  /** Returns whether a node may become a replica. */
  admits(node: NodeId, now: MonotonicMs): boolean {
    return !this.isOpen || this.#probe(node, now, FRESH).support === 'able'
  }

  /**
   * Takes a step towards enabling the extensions, as the leader in charge. It returns `done` once
   * they are enabled, `busy` while that is in progress, and otherwise who prevents it.
   */
  open(now: MonotonicMs): PrimaryAnswer {
    if (this.#ports.state.extensions !== undefined) return { type: 'done' }
    const obstacle = this.#isOpening ? failed({ code: 'busy' }) : this.#obstacle(now)
    if (obstacle !== undefined) return obstacle
    this.#isOpening = true
    this.#ports.propose({ type: 'open-extensions' }, (kind) => {
      if (kind === 'dropped') this.#isOpening = false
    })
    return failed({ code: 'busy' })
  }

  #obstacle(now: MonotonicMs): PrimaryAnswer | undefined {
    const replicas = this.#ports.replicas(now)
    const recorded = this.#recorded()
    const reasons: string[] = []
    let isPending = false
    for (const node of new Set([...replicas, ...this.#ports.peers()])) {
      const { at, support } = this.#probe(node, now, FRESH_AT_USE)
      // A silent node that is no replica yet has to pass `admits` later.
      const mustAnswer = replicas.includes(node) && !recorded.includes(node)
      if (support === 'older') reasons.push(`${node} runs an older version`)
      else if (support === 'silent' && mustAnswer) reasons.push(`${node} is unreachable`)
      else if (support === undefined) isPending ||= mustAnswer || now - at < PATIENCE_MS
    }
    const reason = reasons.join(', ').slice(0, REASON_BYTES_MAX / 4)
    if (reason !== '') return failed({ code: 'refused', reason })
    return isPending ? failed({ code: 'busy' }) : undefined
  }

  /** Keeps the record of able members current. Call it regularly, as the leader in charge. */
  record(now: MonotonicMs): void {
    if (this.#isRecording || this.isOpen) return
    const recorded = this.#recorded()
    const able = this.#ports.replicas(now).filter((node) => {
      const { support = 'silent' } = this.#probe(node, now, FRESH)
      return support === 'silent' ? recorded.includes(node) : support === 'able'
    })
    const text = [this.#ports.self, ...able].toSorted().join('\n')
    if (text === (recorded.join('\n') || this.#ports.self)) return
    const success = [{ type: 'put', key: ABLE_KEY, value: new TextEncoder().encode(text) } as const]
    const operation = { type: 'transact', transaction: { compare: [], success } } as const
    this.#isRecording = true
    this.#ports.propose({ type: 'server', operation }, () => (this.#isRecording = false))
  }

  #recorded(): readonly string[] {
    const value = this.#ports.state.get(ABLE_KEY)?.value
    return value ? new TextDecoder().decode(value).split('\n') : []
  }

  /** Returns a node's latest probe, or starts another. */
  #probe(node: NodeId, now: MonotonicMs, fresh: Record<'able' | 'unable', number>): Probe {
    const known = this.#probes.get(node)
    if (known !== undefined) {
      if (known.support === undefined) return known
      known.usedAt ??= now
      if (now < known.usedAt + fresh[known.support === 'able' ? 'able' : 'unable']) return known
    }
    const probe: Probe = { at: now }
    this.#probes.set(node, probe)
    this.#ports.probe(node, (support) => (probe.support = support))
    return probe
  }
}
