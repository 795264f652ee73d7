/** Runs the simulation of each gateway's frames, and checks that it finds known bugs. */
import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { expect, test } from 'vitest'
import * as shares from '../sim/frame-shares.sim.ts'

const SEEDS = shortOrLong(5, 100)

/** Each bug has a name, a file of the core, the right text and the wrong one. */
const BUGS = [
  ['the last segment stays behind', 'frame-shares', 'if (isComplete)', 'if (false)'],
  [
    'a connection stays with its first gateway',
    'frame-shares',
    'path.gateway =',
    'path.gateway ??=',
  ],
  ['the end of a connection is left out', 'frame-shares', 'flags === ACK &&', ''],
  ['acknowledgements are left out', 'frame-shares', '> headerBytes', '>= headerBytes'],
  ['the last segment is overtaken', 'frame-shares', 'if (before)', 'if (false)'],
  ['a routed answer takes the way back', 'frame-shares', 'path.mac === own', 'false'],
  ['an earlier release routes nothing', 'frame-shares', 'own === undefined ||', ''],
  ['private networks are confused', 'frame-shares', 'uint16At(frame, IP_AT),', '0,'],
  ['an earlier release gets a share', 'host-port', 'if (message.mac !== undefined)', ''],
  ['each message has a last segment', 'host-port', 'isComplete: false', 'isComplete: true'],
  [
    'a gateway that is gone keeps its connections',
    'host-port',
    'this.#paths = new ConnectionPaths()\n        return',
    'return',
  ],
  [
    'a resumed guest sends the last segment of its former run',
    'host-port',
    'connection.share = undefined\n      connection.received',
    'connection.received',
  ],
] as const

test(`each gateway gets the frames that it needs, over ${SEEDS} seeds`, async () => {
  const { coverage } = await runSeeds(shares, { packageName: 'gateway', seeds: SEEDS })
  assertReached(coverage, [
    'a connection moved',
    'a frame was left out',
    'resumed on the same host',
  ])
})

test.each(BUGS.slice(0, shortOrLong(2, Infinity)))(
  'the simulation finds: %s',
  async (_, file, right, wrong) => {
    const patch = { file: `gateway/src/core/${file}.ts`, right, wrong }
    const patched = (await importPatched('gateway/sim/frame-shares.sim.ts', [
      patch,
    ])) as typeof shares
    const run = runSeeds(patched, { packageName: 'gateway', seeds: 100 })
    await expect(run).rejects.toMatchObject({ code: 'ERR_SIMULATION_FAILED' })
  },
)
