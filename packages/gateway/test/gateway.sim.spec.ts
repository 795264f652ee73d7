/** Runs the gateway simulation, and checks that it finds known bugs. */
import assert from 'node:assert/strict'
import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { describe, expect, test } from 'vitest'
import * as gateway from '../sim/gateway.sim.ts'
import { GatewayPort } from '../src/core/gateway-port.ts'
import { HostPort } from '../src/core/host-port.ts'

const SEEDS = shortOrLong(6, 100)
/** A rare bug may need more seeds than the correct cores get. The search stops at the first hit. */
const SEEDS_TO_FIND = 500

/** The rare events that the seeds must cover. */
const RARE = [
  'a zombie was fenced',
  'active frozen',
  'gateway restarted',
  'gateway tells: fenced',
  'started from nothing',
  'takeovers',
]

test(`no output is rolled back, no buffered input lost, over ${SEEDS} fault seeds`, async () => {
  const { coverage } = await runSeeds(gateway, { packageName: 'gateway', seeds: SEEDS })
  assertReached(coverage, RARE)
})

type Changes = readonly (readonly [from: string, to: string])[]

/** The known bugs of the gateway's core, as text replacements in its source. */
const GATEWAY_BUGS: Readonly<Record<string, Changes>> = {
  'a takeover shows all that its checkpoint contains': [
    [
      `for (const batch of this.#kept)`,
      `effects.push(...this.#release(0))\nfor (const batch of this.#kept)`,
    ],
  ],
  'what a takeover undoes is shown': [[`this.#contains(image, batch.name)`, `true`]],
  'what hosts before have sent is dropped': [
    [`this.#contains(image, batch.name)`, `batch.name.fencing === this.#fencing`],
  ],
  'a takeover drops what its checkpoint does not contain': [
    [
      `this.#origins.set(fencing, from)`,
      `{
        this.#origins.set(fencing, from)
        for (const one of this.#held.takeWhile(() => true)) {
          if (this.#contains(from, one.name)) this.#held.push(one)
        }
      }`,
    ],
  ],
  'checkpoints of different hosts are compared by number': [
    [`at.fencing === name.fencing`, `true`],
  ],
  'what earlier hosts ran on from is forgotten': [[`this.#origins.get(at.fencing)`, `undefined`]],
  'an older host is not fenced': [[`if (fencing < this.#fencing)`, `if (false)`]],
  'a gateway stays open for the next host': [
    [`this.#fencing = fencing\n    this.#isOpen = false`, `this.#fencing = fencing`],
  ],
  'frames of the host before wait for their old numbers': [
    [`name.fencing < this.#fencing || `, ``],
  ],
  'a host that returns makes a gateway forget': [
    [`const had =`, `this.#forgetUpTo(received)\n    const had =`],
  ],
  'a new host gets only what comes from now on': [[`lastOf(batch) > had`, `false`]],
  'what comes while nobody is active is dropped': [
    [`this.#kept.push(batch)`, `if (this.#host !== undefined) this.#kept.push(batch)`],
  ],
}

/** The known bugs of the host's core. */
const HOST_BUGS: Readonly<Record<string, Changes>> = {
  'all frames belong to the first checkpoint': [[`this.#checkpoint++`, ``]],
  'joined frames wait for a later checkpoint': [
    [`const effects = this.#flush()`, `const effects = []`],
  ],
  'what QEMU had at a checkpoint counts as the guest’s': [
    [`mark.checkpoint < checkpoint`, `mark.checkpoint <= checkpoint`],
  ],
  'a gateway that returns is told that nobody could take over': [[`= this.#isOpen`, `= true`]],
  'a gateway that returns is told to wait': [[`= this.#isOpen`, `= false`]],
}

/** The seeds that find the rare bugs. The search for such a bug starts there. */
const FIRST_SEEDS: Readonly<Record<string, number>> = {
  'a takeover shows all that its checkpoint contains': 121,
  'a takeover drops what its checkpoint does not contain': 430,
  'checkpoints of different hosts are compared by number': 25,
  'an older host is not fenced': 34,
  'a gateway stays open for the next host': 59,
  'frames of the host before wait for their old numbers': 25,
  'a host that returns makes a gateway forget': 62,
}

/** Loads a class from `file` with a bug patched in. */
async function wrong<Class>(file: string, name: string, changes: Changes): Promise<Class> {
  const path = `gateway/src/core/${file}`
  const patches = changes.map(([right, wrong]) => ({ file: path, right, wrong }))
  const exports = (await importPatched(path, patches)) as Readonly<Record<string, Class>>
  const found = exports[name]
  assert.ok(found)
  return found
}

async function expectFound(name: string, cores: gateway.Cores): Promise<void> {
  const simulation = { name, simulate: (seed: number) => gateway.simulate(seed, cores) }
  const firstSeed = FIRST_SEEDS[name] ?? 1
  const run = runSeeds(simulation, { packageName: 'gateway', firstSeed, seeds: SEEDS_TO_FIND })
  await expect(run).rejects.toMatchObject({ code: 'ERR_SIMULATION_FAILED' })
}

describe('the simulation finds', () => {
  for (const [name, changes] of Object.entries(GATEWAY_BUGS)) {
    test(name, async () => {
      const Port = await wrong<typeof GatewayPort>('gateway-port.ts', 'GatewayPort', changes)
      await expectFound(name, { GatewayPort: Port, HostPort })
    })
  }
  for (const [name, changes] of Object.entries(HOST_BUGS)) {
    test(name, async () => {
      const Port = await wrong<typeof HostPort>('host-port.ts', 'HostPort', changes)
      await expectFound(name, { GatewayPort, HostPort: Port })
    })
  }
})
