/**
 * A machine that can be a replica. It does with callbacks what `LocalReplica` does with
 * promises: it opens the newest group on its disk, leaves one that has to give way, and offers
 * itself to the leader.
 */
import type { NodeId } from '@mycelium/interface'
import type { Host, SimulatedDisk } from '@mycelium/simulator'
import type { MembersView } from '../src/core/protocol/model.ts'
import { supersedes } from '../src/group/group.ts'
import { judgeMeeting } from '../src/group/rival-groups.ts'
import { SimCaller } from './caller.ts'
import { decodeFrame, encodeFrame } from './frames.ts'
import type { Judge } from './judge.ts'
import { SimLeaseTransport } from './lease-transport.ts'
import type { SimOptions } from './options.ts'
import { SimReplica } from './sim-replica.ts'
import { SimLog, writeLog } from './sim-log.ts'
import { MemoryStorage } from '@mycelium/raft'
import type { Coverage } from '@mycelium/simulator'

/** This is shorter than in production, to keep runs short. */
const POLL_INTERVAL_MS = 900
const LOOK_TIMEOUT_MS = 200
const ATTACH_TIMEOUT_MS = 1_000
const DISK_ID_BYTES = 2

export interface ReplicaHostDeps {
  readonly host: Host
  readonly disk: SimulatedDisk
  /** All nodes that can be replicas. */
  readonly peers: readonly string[]
  readonly judge: Judge
  readonly coverage: Coverage
  readonly options: SimOptions
  /**
   * The requests received in all runs, because the real `primary` transport delivers none twice.
   */
  readonly asked: Set<string>
}

/** Returns the name of a group's log file: `<group>/<disk id>`. */
export function fileOf(group: string, diskId: string): string {
  return `${group}/${diskId}`
}

/** Returns the name of the file that marks the founder of a group with only ever one voter. */
export function soloFileOf(group: string): string {
  return `solo/${group}`
}

export function newestFile(disk: SimulatedDisk): string | undefined {
  return disk.files.reduce<string | undefined>((best, file) => {
    return best === undefined || supersedes(groupOf(file), groupOf(best)) ? file : best
  }, undefined)
}

export function groupOf(file: string): string {
  return file.split('/', 1)[0] ?? ''
}

/** One run of the machine's process. */
export class ReplicaHost {
  replica: SimReplica | undefined
  /** The groups with which this run has found itself in conflict. */
  readonly rivals: Set<string> = new Set()
  readonly #deps: ReplicaHostDeps
  readonly #caller: SimCaller
  readonly #leases: SimLeaseTransport
  readonly #startedAt: number

  constructor(deps: ReplicaHostDeps) {
    this.#deps = deps
    const { host, disk } = deps
    this.#startedAt = host.clock.now()
    this.#leases = new SimLeaseTransport(host)
    this.#caller = new SimCaller({ host, nodes: () => this.#nodes() })
    const file = newestFile(disk)
    if (file !== undefined) this.#open(file)
    this.#lookLater()
  }

  #open(file: string): void {
    const { host, disk, judge, coverage, options } = this.#deps
    const { clock, random } = host
    const group = groupOf(file)
    const raftId = `${host.name}/${file.slice(group.length + 1)}`
    const { syncMsMax } = options
    const log = new SimLog({ disk, file, clock, random, coverage, syncMsMax })
    const leases = this.#leases
    const endSolo = (): void => {
      if (disk.files.includes(soloFileOf(group))) disk.remove(soloFileOf(group))
    }
    this.replica = new SimReplica({
      host,
      group,
      raftId,
      log,
      leases,
      judge,
      coverage,
      options,
      endSolo,
    })
  }

  /** Stops the replica. Its unsynced data stays in its file. */
  #close(): void {
    this.replica?.stop()
    this.replica = undefined
  }

  #nodes(): readonly NodeId[] {
    const { host, peers } = this.#deps
    const leader = this.replica?.leader
    const own = this.replica === undefined ? [] : [host.name as NodeId]
    const others = peers.filter((name) => name !== host.name) as NodeId[]
    if (leader === undefined) return [...own, ...others]
    return [leader, ...[...own, ...others].filter((node) => node !== leader)]
  }

  #lookLater(): void {
    const { clock } = this.#deps.host
    clock.schedule(clock.now() + POLL_INTERVAL_MS, () => {
      this.#look()
      this.#lookLater()
    })
  }

  #look(): void {
    const { host, peers } = this.#deps
    const others = peers.filter((name) => name !== host.name) as NodeId[]
    const peer = others[host.random.below(others.length)]
    if (peer === undefined) return
    this.#caller.askOne(peer, { type: 'members' }, LOOK_TIMEOUT_MS, (answers) => {
      const [answer] = answers ?? []
      if (answer?.type === 'members') this.#heardOf(answer.view)
      if (this.replica !== undefined) this.#attach(this.replica)
    })
  }

  #heardOf(view: MembersView): void {
    const { disk, host, coverage } = this.#deps
    const [{ group }, own] = [view, this.replica]
    const isSolo = own !== undefined && disk.files.includes(soloFileOf(own.group))
    const meeting = own && judgeMeeting({ group: own.group, isSolo, raft: own.raft }, view)
    if (meeting === 'conflict') this.rivals.add(group)
    if (meeting === 'stay' || meeting === 'conflict') return
    if (meeting === 'follow') coverage.hit('left a group that was restored elsewhere')
    this.#close()
    if (meeting === 'yield') {
      coverage.hit('yielded to a larger group')
      for (const old of disk.files.filter((one) => groupOf(one) === own?.group)) disk.remove(old)
    }
    let file = disk.files.find((one) => groupOf(one) === group)
    if (file === undefined) {
      file = fileOf(group, Buffer.from(host.random.bytes(DISK_ID_BYTES)).toString('hex'))
      writeLog(disk, file, new MemoryStorage())
    }
    this.#open(file)
  }

  #attach(replica: SimReplica): void {
    const { clock } = this.#deps.host
    const uptimeMs = Math.floor(clock.now() - this.#startedAt)
    const candidate = { raftId: replica.raftId, maySteer: true, uptimeMs }
    this.#caller.ask({ type: 'attach', candidate }, clock.now() + ATTACH_TIMEOUT_MS, () => {})
  }

  receive(from: string, bytes: Uint8Array): void {
    const frame = decodeFrame(bytes)
    switch (frame.type) {
      case 'raft':
        if (frame.group === this.replica?.group) this.replica.receive(from, frame.messages)
        return
      case 'ask':
        return this.#serve(from, frame)
      case 'answer':
        return this.#caller.answered(frame.id, frame.group, frame.answers)
      case 'lease':
        return this.#leases.receive(from, frame.number, frame.message)
    }
  }

  #serve(
    from: string,
    { id, requests }: Extract<ReturnType<typeof decodeFrame>, { type: 'ask' }>,
  ): void {
    const { host, asked } = this.#deps
    const { replica } = this
    if (asked.has(`${from} ${id}`)) return
    asked.add(`${from} ${id}`)
    const tell = (
      group: string,
      answers: Parameters<Parameters<SimReplica['serve']>[2]>[0],
    ): void => host.send(from, encodeFrame({ type: 'answer', id, group, answers }))
    if (replica !== undefined) {
      return replica.serve(from, requests, (answers) => tell(replica.group, answers))
    }
    const notLeader = { type: 'failed', why: { code: 'not-leader' } } as const
    tell(
      '',
      requests.map(() => notLeader),
    )
  }

  /** The connection to a node ended. */
  peerDown(peer: string): void {
    this.replica?.peerDown(peer)
    this.#leases.down(peer)
    this.#caller.down(peer as NodeId)
  }
}
