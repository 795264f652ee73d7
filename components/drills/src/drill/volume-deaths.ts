import type { DrillNode } from './drill-node.ts'
import type { DrilledVolume } from './drilled-volume.ts'
import type { Formation } from './formation.ts'
import type { VolumeDeath } from './volume-options.ts'

interface Scenario {
  readonly volume: DrilledVolume
  readonly formation: Formation
  readonly owner: DrillNode
  /** The replica that fails, or the owner's successor. */
  readonly other: DrillNode
}

/** Injects and undoes a failure, and resolves with the nodes that failed. */
type Failure = (scenario: Scenario) => Promise<readonly DrillNode[]>

/** How to start and to end a fault on a machine. */
type Fault = Record<'begin' | 'end', (node: DrillNode) => Promise<void> | void>

const KILL: Fault = { begin: (node) => node.failMachine(), end: (node) => node.up() }
const STOP: Fault = { ...KILL, begin: (node) => node.stopDaemon() }
const WIPE: Fault = { ...KILL, end: (node) => node.loseCopies().then(() => node.up()) }
const FREEZE: Fault = {
  begin: (node) => node.freezeMachine(true),
  end: (node) => node.freezeMachine(false),
}
const CUT: Fault = {
  begin: (node) => node.setConnected(false),
  end: (node) => node.setConnected(true),
}
const MUTE: Fault = { begin: (node) => node.setHeard(false), end: (node) => node.setHeard(true) }

function ofCopy(fault: Fault): Failure {
  return async ({ volume, other }) => {
    await fault.begin(other)
    await volume.waitFlushes()
    await fault.end(other)
    return [other]
  }
}

function ofOwner(fault: Fault): Failure {
  return async ({ volume, owner, other }) => {
    const old = await volume.expectOwnerFailure()
    await fault.begin(owner)
    await volume.takeOver(other)
    // Send the requests first, so that a paused owner sees them before it checks its clock.
    await Promise.all([volume.expectFenced(old), Promise.resolve().then(() => fault.end(owner))])
    return [owner]
  }
}

export const FAILURES: Readonly<Record<VolumeDeath, Failure>> = {
  'owner-kill': ofOwner(KILL),
  'copy-kill': ofCopy(KILL),
  'owner-freeze': ofOwner(FREEZE),
  'copy-freeze': ofCopy(FREEZE),
  'owner-cut': ofOwner(CUT),
  'copy-cut': ofCopy(CUT),
  'owner-mute': ofOwner(MUTE),
  'copy-mute': ofCopy(MUTE),
  'owner-stop': ofOwner(STOP),
  'copy-stop': ofCopy(STOP),
  'copy-wipe': ofCopy(WIPE),

  async turns({ volume, formation, owner, other }) {
    await other.failMachine()
    await volume.waitFlushes()
    await volume.expectOwnerFailure()
    await owner.failMachine()
    other.up()
    const answers = async (): Promise<string | undefined> =>
      (await other.look()) ? undefined : 'no answer'
    await formation.wait(answers, `the start of ${other.name}`)
    owner.up() // it may have the only in-sync replica
    await volume.takeOver(other)
    return [owner, other]
  },

  async all({ volume, formation: { nodes }, other }) {
    await volume.expectOwnerFailure()
    await Promise.all(nodes.map((node) => node.failMachine()))
    for (const node of nodes) node.up()
    await volume.takeOver(other)
    return nodes
  },
}
