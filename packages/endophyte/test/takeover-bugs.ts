/** The known bugs of a takeover, which the simulation must find. */
import { importPatched, type Patch } from '@mycelium/test-support/patched-sources'
import * as takeover from '../sim/takeover.sim.ts'
import type { DaemonBug } from '../sim/takeover/setup.ts'

export interface KnownBug {
  readonly name: string
  /** The invariant that the search waits for. */
  readonly breaks: RegExp
  /** A seed that finds it. The search starts there, and goes on if the simulation has changed. */
  readonly seed: number
  /** Returns the simulation with the bug in it. */
  load(): Promise<(seed: number) => unknown>
}

const DIVERGES = /^(ONE|KEPT):/
const OFF = /^OFF:/
const ALIVE = /^ALIVE:/
const GAP = /^GAP:/
const HANGS = /^CALM:/

type Finding = Pick<KnownBug, 'breaks' | 'seed'>

function core(name: string, right: string, wrong: string): Patch {
  return { file: `endophyte/src/core/${name}.ts`, right, wrong }
}

function leaseTable(right: string, wrong: string): Patch {
  return { file: 'lease/src/core/lease-table.ts', right, wrong }
}

function inSource(name: string, finding: Finding, ...patches: readonly Patch[]): KnownBug {
  const load = async (): Promise<typeof takeover.simulate> =>
    ((await importPatched('endophyte/sim/takeover.sim.ts', patches)) as typeof takeover).simulate
  return { name, ...finding, load }
}

function inDaemon(name: DaemonBug, finding: Finding): KnownBug {
  return { name, ...finding, load: async () => (seed) => takeover.simulate(seed, name) }
}

/** The 17 bugs that were put into the model of the protocol. */
export const BUGS_OF_THE_MODEL: readonly KnownBug[] = [
  inSource(
    'one of two acknowledgements is enough',
    { breaks: DIVERGES, seed: 20 },
    core('checkpoint/protection', `candidates.every(`, `candidates.some(`),
  ),
  inSource(
    'a standby is left out before that is committed',
    { breaks: DIVERGES, seed: 32 },
    core(
      'checkpoint/protection',
      `...this.#committed.inSync, ...(this.#pending?.inSync ?? [])`,
      `...(this.#pending ?? this.#committed).inSync`,
    ),
  ),
  inSource(
    'a standby is named that lacks released output',
    { breaks: DIVERGES, seed: 309 },
    core('checkpoint/protection', `this.#heldFrom = epoch + 1`, `this.#heldFrom = epoch`),
  ),
  inSource(
    'a standby that is about to be named replaces time',
    { breaks: OFF, seed: 462 },
    core('checkpoint/protection', `!this.#mayNameNobody && `, `this.#mayTakeOver().length > 0 && `),
  ),
  inSource(
    'an unprotected guest speaks late',
    { breaks: OFF, seed: 85 },
    core('checkpoint/protection', `return this.#suspend(isLate)`, `return []`),
  ),
  inSource(
    'output does not wait for the own flush',
    { breaks: DIVERGES, seed: 19 },
    core('checkpoint/output-commit', `= effect.epoch\n`, `= effect.epoch\n return [effect]\n`),
  ),
  inSource(
    'a seizure does not compare the version',
    { breaks: DIVERGES, seed: 115 },
    leaseTable(
      `!isExpected(entry, request)`,
      `!isExpected(entry, request) && !isSeized(entry, request)`,
    ),
  ),
  inSource(
    'the winner goes on acknowledging',
    { breaks: DIVERGES, seed: 32 },
    core('standby/standby', `if (!isLoading) this.#effects.push({ type: 'end-replication' })`, ``),
  ),
  inSource(
    'the winner speaks before its update',
    { breaks: ALIVE, seed: 20 },
    core(
      'checkpoint/protection',
      `const candidates = this.#mayTakeOver()`,
      `const candidates = this.#committed.formerEpoch ? [] : this.#mayTakeOver()`,
    ),
  ),
  inSource(
    'a best-effort active host is seized',
    { breaks: DIVERGES, seed: 218 },
    core('lease/lease-request', ` && outputCommit !== 'best-effort'`, ``),
  ),
  inSource(
    'a released active host is seized',
    { breaks: DIVERGES, seed: 398 },
    // Both the grantor and the standby prevent this.
    { file: 'lease/src/core/table-lease.ts', right: ` && termsOf(token).lasts`, wrong: `` },
    core('standby/standby', ` && !this.#isLeaseRequired`, ``),
  ),
  inSource(
    'a new channel is used at once',
    { breaks: DIVERGES, seed: 233 },
    core(
      'checkpoint/protection',
      `this.#opened = [...this.#opened, input.channel]`,
      `return [{ type: 'confirmed', channels: [input.channel] }]`,
    ),
  ),
  inSource(
    'an update that left earlier confirms a channel',
    { breaks: DIVERGES, seed: 2118 },
    core(
      'checkpoint/protection',
      `this.#committed = this.#pending`,
      `this.#committed = this.#pending; this.#confirming.push(...this.#opened.splice(0))`,
    ),
  ),
  inSource(
    'the guard kills at the deadline',
    { breaks: ALIVE, seed: 5 },
    core('lease/lease-request', `lease.lasts === true ? undefined : `, ``),
  ),
  inSource(
    'a deposed host ends at once',
    { breaks: ALIVE, seed: 11 },
    core('active/active', `mayReturn ? { type: 'save' } : undefined`, `undefined`),
  ),
  inSource(
    'a host returns after its successor has updated',
    { breaks: DIVERGES, seed: 32 },
    core('lease/succession', `held === epoch`, `held <= epoch`),
  ),
  inSource(
    'a write-off asks nobody',
    { breaks: OFF, seed: 129 },
    core('lease/succession', `inSync.length === 0`, `inSync.length >= 0`),
  ),
]

/** The bugs of the implementation, where it goes beyond the model. */
export const BUGS_BEYOND_THE_MODEL: readonly KnownBug[] = [
  inSource(
    'a standby replaces time while its removal is under way',
    { breaks: OFF, seed: 462 },
    core('checkpoint/protection', `this.#mayNameNobody ||= record.inSync.length === 0`, ``),
  ),
  inSource(
    'a record that waits for a standby forgets a move',
    { breaks: ALIVE, seed: 969 },
    core('checkpoint/protection', `isWaiting: true, ...departure,`, `isWaiting: true,`),
  ),
  inSource(
    'output passes until a kept standby has connected',
    { breaks: DIVERGES, seed: 1232 },
    core(
      'checkpoint/protection',
      `this.#hasBegun = true\n`,
      `this.#hasBegun = true\n if (this.#holders.length > 0) return [{ type: 'open' }]\n`,
    ),
  ),
  inSource(
    'a move overtakes a shutdown',
    { breaks: HANGS, seed: 141 },
    core('active/active', `(this.#state !== 'running') {`, `(this.isOver) {`),
  ),
  inSource(
    'the target of a move does not wait for a source that stays',
    { breaks: GAP, seed: 4 },
    core('standby/standby', `? withStayingSource(record) :`, `? record :`),
  ),
  inSource(
    'the target of a move loads early, although the source stays',
    { breaks: GAP, seed: 62 },
    core('lease/succession', ` && departure.isStaying !== true`, ``),
  ),
  inSource(
    'a source that stays waits for a target that has failed',
    { breaks: HANGS, seed: 804 },
    core('standby/standby', `this.#loseContact('it has yet to connect after the move')`, ``),
  ),
  inDaemon('a VM with a disk is stopped without a write', { breaks: OFF, seed: 78 }),
  inDaemon('an order to boot is never withdrawn', { breaks: HANGS, seed: 1048 }),
  inDaemon('a late update ends an attempt to boot', { breaks: HANGS, seed: 61_949 }),
  inDaemon('output needs no lease beside a released standby', { breaks: OFF, seed: 2125 }),
]
