/**
 * Simulates the resyncs of a guest's disk on three hosts. Links break, disks hang, and power cuts
 * lose unsynced writes at any moment. The guest then boots from the same disk, or from a standby's,
 * or is taken over.
 *
 * Every resync must end with equal disks, and a disk that calls itself a replica must be a
 * checkpoint. After the faults, a boot must compare only the regions that were in use, and a resync
 * that is interrupted again and again must end.
 */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import { createTrace, type SimulationResult } from '@mycelium/simulator'
import { ActiveHost, type Link, Standby } from './disk/active-host.ts'
import { type Content, emptyContent, Files, LIMITS, REGIONS } from './disk/files.ts'
import { assertSame, contentOf, type Host, World } from './disk/world.ts'

export const name = 'resync'

const IDS = ['a', 'b', 'c'] as readonly string[] as readonly NodeId[]
const FAULTS = 10
/** A region has a little more than four groups of chunks, so this is enough for two regions. */
const GROUPS_PER_ATTEMPT = 10
/** The time in which a disk with the shortest syncs stores all that it was sent. */
const SETTLE_MS = 300

class Hosts {
  readonly #world: World
  /** The host of each lease so far. */
  readonly #leases: ActiveHost[] = []
  readonly standbys: Map<NodeId, Standby> = new Map()
  activeId: NodeId = 'a' as NodeId

  constructor(world: World) {
    this.#world = world
  }

  get active(): ActiveHost {
    return this.#leases.at(-1) ?? assert.fail()
  }

  /** Starts a host process as a standby, and checks that its disk is what it claims to be. */
  async start(id: NodeId, files: Files): Promise<Standby> {
    const world = this.#world
    const standby = new Standby(id, await world.start(files))
    const { history, volume } = standby.host.folder
    if (history) {
      const named = this.#leases[Number(history.fencing) - 1]?.checkpoints.get(history.epoch)
      assertSame(await world.finish(contentOf(volume)), named, 'an incomplete disk could boot')
    }
    this.standbys.set(id, standby)
    return standby
  }

  async restart({ id, host: { files } }: Standby, between?: () => void): Promise<Standby> {
    this.active.links.get(id)?.lose()
    files.cutPower()
    between?.()
    return await this.start(id, files)
  }

  /** Runs the guest on a standby's disk, under the next lease. */
  async activate({ id, host }: { readonly id: NodeId; readonly host: Host }): Promise<Content> {
    const content = await this.#world.finish(contentOf(host.disk.volume))
    this.standbys.delete(id)
    this.activeId = id
    this.#leases.push(new ActiveHost(this.#world, BigInt(this.#leases.length + 1), host, content))
    this.moveGuest()
    return content
  }

  /** A guest that writes everywhere would hide a region that a resync forgets. */
  moveGuest(): void {
    const region = this.#world.deps.random.below(REGIONS + 1)
    this.active.guest.onlyRegion = region < REGIONS ? region : undefined
  }

  /** Cuts the active host's power, and starts it again as a standby. */
  async failActive(): Promise<Standby> {
    this.active.cutPower()
    return await this.start(this.activeId, this.active.host.files)
  }
}

async function failActive(world: World, hosts: Hosts): Promise<void> {
  const { random, coverage } = world.deps
  const links = [...hosts.active.links.values()]
  const heir = links.find(({ isInSync }) => isInSync)?.standby
  const isFilling = links.some(({ isInSync, isLost }) => !isInSync && !isLost)
  const former = await hosts.failActive()
  const way =
    (heir && ['takeover', 'boot of a standby'][random.below(3)]) ?? 'boot of the same disk'
  coverage.hit(isFilling ? `${way} during a resync` : way)
  if (heir && way === 'takeover') {
    await world.finish(heir.replica.promote())
    await hosts.activate(heir)
  } else
    await hosts.activate(heir && way === 'boot of a standby' ? await hosts.restart(heir) : former)
}

/** A standby takes over, which lacks writes that the other has got during its resync. */
async function takeOverFromBehind(world: World, hosts: Hosts, heir: Standby): Promise<void> {
  const { active } = hosts
  const other = [...hosts.standbys.values()].find((one) => one !== heir) ?? assert.fail()
  if (active.links.get(heir.id)?.isInSync !== true) await settle(world, active.connect(heir))
  const link = active.connect(other)
  link.fillCount = Number.MAX_SAFE_INTEGER
  while (link.fillCount > Number.MAX_SAFE_INTEGER - 3) await world.finish(world.sleep(10))
  active.links.get(heir.id)?.lose()
  hosts.moveGuest()
  await world.finish(world.sleep(world.deps.random.below(200)))
  await hosts.failActive()
  world.deps.coverage.hit('a takeover by the standby that is behind')
  await world.finish(heir.replica.promote())
  await hosts.activate(heir)
}

async function injectFault(world: World, hosts: Hosts): Promise<void> {
  const { random, coverage, clock } = world.deps
  const standby = [...hosts.standbys.values()][random.below(2)] ?? assert.fail()
  const { files } = standby.host
  files.progressMs = [0, 30][random.below(2)] ?? 0
  if (random.below(2) === 0) hosts.moveGuest()
  switch (random.below(8)) {
    case 0:
    case 1:
      return await failActive(world, hosts)
    case 2:
    case 3:
      return void (await hosts.restart(standby, () => {
        if (files.state?.kind !== 'incomplete') return
        coverage.hit('a power cut during a resync')
        if (random.below(4) > 0) return
        coverage.hit('a released version writes to an incomplete disk')
        files.fillByRelease(world.nextTag())
      }))
    case 4:
      coverage.hit('a disk hangs')
      ;(random.below(3) === 0 ? hosts.active.host.files : files).hangsUntil = clock.now() + 200
      return
    case 5:
      if (random.below(3) === 0) await takeOverFromBehind(world, hosts, standby)
      return
    default:
      return hosts.active.links.get(standby.id)?.lose()
  }
}

/** Waits until a link is in sync, or carries nothing more. */
async function settle(world: World, link: Link): Promise<void> {
  await world.finish(Promise.race([link.synced, link.stuck.then(() => world.sleep(SETTLE_MS))]))
}

/** After a quiet time, all hosts lose power. The standby may be first, and boots may fail. */
async function checkBoot(world: World, hosts: Hosts, standby: Standby): Promise<Standby> {
  const { random, coverage } = world.deps
  const region = random.below(REGIONS)
  const { guest, checkpoints } = hosts.active
  guest.onlyRegion = region
  await settle(world, hosts.active.connect(standby))
  // The marks go with a flush, and a review or two after it.
  const count = guest.writeCount + 1
  while (guest.flushedCount < count) await world.finish(world.sleep(LIMITS.markedMs))
  const last = checkpoints.size + 40
  while (checkpoints.size < last) await world.finish(world.sleep(LIMITS.markedMs))
  const restarted = await hosts.restart(standby)
  // Without a standby, the guest writes to one more region.
  guest.onlyRegion = random.below(REGIONS)
  let isInDoubt = false
  for (let boots = 1 + random.below(3); boots > 0; boots--) {
    await world.finish(world.sleep(random.below(100)))
    hosts.active.cutPower()
    isInDoubt ||= hosts.active.host.files.isTorn
    const former = await hosts.failActive()
    await hosts.activate(former)
    hosts.active.guest.onlyRegion = region
  }
  const link = hosts.active.connect(restarted)
  await settle(world, link)
  coverage.hit(isInDoubt ? 'a boot after a torn note' : 'a boot compares little')
  assert.ok(isInDoubt || link.comparedCount <= 2, 'a boot has forgotten what the standby lacks')
  return restarted
}

/** The guest writes everywhere without a standby. Then each attempt can compare two regions. */
async function checkProgress(world: World, hosts: Hosts, former: Standby): Promise<void> {
  const { random, coverage } = world.deps
  const { active } = hosts
  active.links.get(former.id)?.lose()
  for (let region = REGIONS - 1; region >= 0; region--) {
    active.guest.onlyRegion = region
    const count = active.guest.writeCount + 1
    while (active.guest.writeCount < count) await world.finish(world.sleep(10))
  }
  const isFirstCopy = random.below(2) === 0
  const files = isFirstCopy ? new Files(world.deps) : former.host.files
  files.progressMs = 0
  let standby = isFirstCopy ? await hosts.start(former.id, files) : await hosts.restart(former)
  coverage.hit(isFirstCopy ? 'an interrupted first copy' : 'an interrupted resync')
  // One of the two is the region to which the guest keeps writing.
  for (let attempt = 0; attempt <= REGIONS; attempt++) {
    files.syncMs = active.host.files.syncMs = 1
    const link = active.connect(standby, GROUPS_PER_ATTEMPT)
    await settle(world, link)
    if (link.isInSync) return
    if (random.below(2) === 0) standby = await hosts.restart(standby)
  }
  assert.fail('an interrupted resync never ends')
}

export async function simulate(seed: number): Promise<SimulationResult> {
  const world = new World(seed)
  const { clock, random, coverage } = world.deps
  const trace = createTrace()
  const hosts = new Hosts(world)
  for (const id of IDS) await hosts.start(id, new Files(world.deps))
  const first = await hosts.activate(hosts.standbys.get(hosts.activeId) ?? assert.fail())
  assertSame(first, emptyContent(), 'a new disk is not blank')
  for (let fault = 0; fault < FAULTS; fault++) {
    for (const standby of hosts.standbys.values()) {
      const isAway = hosts.active.links.get(standby.id)?.isLost !== false
      if (isAway && random.below(4) > 0) hosts.active.connect(standby)
    }
    // Most mistakes show only if the fault comes while a disk syncs.
    const moment = Promise.withResolvers<void>()
    await world.finish(world.sleep(random.below([10, 60, 400][random.below(3)] ?? 0)))
    for (const { host } of hosts.standbys.values()) host.files.onSync = moment.resolve
    await world.finish(Promise.race([moment.promise, world.sleep(random.below(20))]))
    await injectFault(world, hosts)
    trace.add(`${clock.now()} ${hosts.active.guest.content.join()}`)
  }
  const standbys = [...hosts.standbys.values()]
  for (const { host } of [hosts.active, ...standbys]) host.files.syncMs = 1
  for (const standby of standbys) await settle(world, hosts.active.connect(standby))
  const [kept = assert.fail(), away = assert.fail()] = standbys
  hosts.active.links.get(away.id)?.lose()
  hosts.moveGuest()
  await world.finish(world.sleep(random.below(100)))
  const restarted = await checkBoot(world, hosts, kept)
  await settle(world, hosts.active.connect(away))
  hosts.active.links.get(away.id)?.lose()
  await checkProgress(world, hosts, restarted)
  return { traceHash: trace.hash, coverage: coverage.counts, virtualMs: clock.now() }
}
