/** The known bugs of a takeover, which the simulation must find. */
import type { Code, ShellBug } from '../sim/takeover/setup.ts'
import { type Changes, importPatched } from './patched-module.ts'

export interface KnownBug {
  readonly name: string
  /** The invariant that the search waits for. */
  readonly breaks: RegExp
  /** A seed that finds it. The search starts there, and goes on if the simulation has changed. */
  readonly seed: number
  load(): Promise<Partial<Code>>
}

const PROTECTION = new URL('../src/core/protection.ts', import.meta.url)
const SUCCESSION = new URL('../src/core/succession.ts', import.meta.url)
const LEASE_TABLE = new URL('../../lease/src/core/lease-table.ts', import.meta.url)

const DIVERGES = /^(ONE|KEPT):/
const OFF = /^OFF:/
const ALIVE = /^ALIVE:/
const HANGS = /^CALM:/

type Finding = Pick<KnownBug, 'breaks' | 'seed'>

function inCore(name: string, finding: Finding, source: URL, ...changes: Changes): KnownBug {
  return { name, ...finding, load: () => importPatched(source, changes) }
}

function inShell(shellBug: ShellBug, finding: Finding): KnownBug {
  return { name: shellBug, ...finding, load: () => Promise.resolve({ shellBug }) }
}

/** The 17 bugs that were put into the model of the protocol. */
export const BUGS_OF_THE_MODEL: readonly KnownBug[] = [
  inCore('one of two acknowledgements is enough', { breaks: DIVERGES, seed: 20 }, PROTECTION, [
    `candidates.every(`,
    `candidates.some(`,
  ]),
  inCore(
    'a standby is left out before that is committed',
    { breaks: DIVERGES, seed: 18 },
    PROTECTION,
    [
      `...this.#committed.inSync, ...(this.#pending?.inSync ?? [])`,
      `...(this.#pending ?? this.#committed).inSync`,
    ],
  ),
  inCore(
    'a standby is named that lacks released output',
    { breaks: DIVERGES, seed: 221 },
    PROTECTION,
    [`this.#heldFrom = epoch + 1`, `this.#heldFrom = epoch`],
  ),
  inCore(
    'a standby that is about to be named replaces time',
    { breaks: OFF, seed: 489 },
    PROTECTION,
    [`!this.#mayNameNobody && `, `this.#mayTakeOver().length > 0 && `],
  ),
  inCore('an unprotected guest speaks late', { breaks: OFF, seed: 61 }, PROTECTION, [
    `return this.#suspend(isLate)`,
    `return []`,
  ]),
  inShell('output does not wait for the own flush', { breaks: DIVERGES, seed: 4 }),
  inCore('a seizure does not compare the version', { breaks: DIVERGES, seed: 115 }, LEASE_TABLE, [
    `!isExpected(entry, request)`,
    `!isExpected(entry, request) && !isSeized(entry, request)`,
  ]),
  inShell('the winner goes on acknowledging', { breaks: DIVERGES, seed: 18 }),
  inCore('the winner speaks before its update', { breaks: ALIVE, seed: 18 }, PROTECTION, [
    `const candidates = this.#mayTakeOver()`,
    `const candidates = this.#committed.formerEpoch ? [] : this.#mayTakeOver()`,
  ]),
  inShell('a best-effort active host is seized', { breaks: DIVERGES, seed: 160 }),
  {
    name: 'a released active host is seized',
    breaks: DIVERGES,
    seed: 2333,
    // Both the grantor and the standby prevent this.
    load: async () => ({
      ...(await importPatched<Partial<Code>>(LEASE_TABLE, [[` && termsOf(token).lasts`, ``]])),
      shellBug: 'a standby seizes beside released nodes',
    }),
  },
  inCore('a new channel is used at once', { breaks: DIVERGES, seed: 752 }, PROTECTION, [
    `this.#opened = [...this.#opened, input.channel]`,
    `return [{ type: 'confirmed', channels: [input.channel] }]`,
  ]),
  inCore(
    'an update that left earlier confirms a channel',
    { breaks: DIVERGES, seed: 2118 },
    PROTECTION,
    [
      `this.#committed = this.#pending`,
      `this.#committed = this.#pending; this.#confirming.push(...this.#opened.splice(0))`,
    ],
  ),
  inShell('the guard kills at the deadline', { breaks: ALIVE, seed: 1 }),
  inShell('a deposed host ends at once', { breaks: ALIVE, seed: 4 }),
  inCore(
    'a host returns after its successor has updated',
    { breaks: DIVERGES, seed: 32 },
    SUCCESSION,
    [`held === epoch`, `held <= epoch`],
  ),
  inCore('a write-off asks nobody', { breaks: OFF, seed: 62 }, SUCCESSION, [
    `inSync.length === 0`,
    `inSync.length >= 0`,
  ]),
]

/** The bugs of the implementation, where it goes beyond the model. */
export const BUGS_BEYOND_THE_MODEL: readonly KnownBug[] = [
  inCore(
    'a standby replaces time while its removal is under way',
    { breaks: OFF, seed: 1_200 },
    PROTECTION,
    [`this.#mayNameNobody ||= record.inSync.length === 0`, ``],
  ),
  inCore(
    'a record that waits for a standby forgets a move',
    { breaks: ALIVE, seed: 2879 },
    PROTECTION,
    [`isWaiting: true, ...departure,`, `isWaiting: true,`],
  ),
  inCore(
    'output passes until a kept standby has connected',
    { breaks: DIVERGES, seed: 530 },
    PROTECTION,
    [
      `this.#hasBegun = true\n`,
      `this.#hasBegun = true\n if (this.#holders.length > 0) return [{ type: 'open' }]\n`,
    ],
  ),
  inShell('a VM with a disk is stopped without a write', { breaks: OFF, seed: 187 }),
  inShell('an order to boot is never withdrawn', { breaks: HANGS, seed: 2033 }),
  inShell('a late update ends an attempt to boot', { breaks: HANGS, seed: 6465 }),
  inShell('output needs no lease beside a released standby', { breaks: OFF, seed: 2125 }),
]
