import { setTimeout as delay } from 'node:timers/promises'
import type { DrillLan, DrillNode } from '@mycelium/drills/testing'
import { kilobytesOf, pidsOf, rateOf } from '../lan/kit.ts'
import {
  anonymousBytesOf,
  guestBytesOf,
  memoryOf,
  parentOf,
  processorMsOf,
  unlessGone,
  writtenBytesOf,
} from '../lan/process-use.ts'

const BLOCKS = 3
/** The part of a wait, at its end, in which the rates are measured. */
const MEASURED_PART = 0.4

export const ROLES = ['active', 'standby'] as const
export type Role = (typeof ROLES)[number]

/** The processes of one project on one machine. */
interface Host {
  readonly node: DrillNode
  readonly role: Role
  readonly host: number
  readonly qemu: number
}

/** The bytes that all hosts of one role use, on both machines. `anonymous` is a part of `host`. */
export type HostBytes = Readonly<
  Record<'guest' | 'qemu' | 'host' | 'anonymous' | 'translated' | 'system', number>
>

/** What both machines use while all their projects are idle. A rate has a value for each block. */
export interface IdleUse {
  readonly bytes: Readonly<Record<Role, HostBytes>>
  /** How many of the machines run a guest. */
  readonly activeMachineCount: number
  /** The bytes of each machine's daemon, and of its other processes that are no host or QEMU. */
  readonly daemonBytes: ReadonlyMap<DrillNode, number>
  /** The kB/s that a machine sends and receives, as the mean of both. */
  readonly traffic: readonly number[]
  /** The kB/s that the hosts of a role write to their disks. */
  readonly written: Readonly<Record<Role, readonly number[]>>
  /** The CPU time in ms/s of the host processes with their guards, of QEMU, and of the daemons. */
  readonly processor: Readonly<Record<'host' | 'qemu' | 'daemon', readonly number[]>>
}

const sumOf = <Item>(items: readonly Item[], valueOf: (item: Item) => number): number =>
  items.reduce((sum, item) => sum + valueOf(item), 0)

/** Leaves the named projects alone for `waitMs`, and measures them. */
export async function measureIdle(
  lan: DrillLan,
  names: readonly string[],
  waitMs: number,
): Promise<IdleUse> {
  const hosts = await hostsOf(lan, names)
  const daemons = lan.nodes.flatMap(({ pid }) => pid ?? [])
  const guards = hosts.map(({ qemu }) => parentOf(qemu))
  const hostsAs = (role: Role): readonly Host[] => hosts.filter((one) => one.role === role)
  const writtenAs = (role: Role): number =>
    sumOf(hostsAs(role), ({ host, qemu }) => writtenBytesOf(host) + writtenBytesOf(qemu)) / 1e3
  const counts = [
    () => sumOf(lan.nodes, kilobytesOf) / lan.nodes.length,
    () => sumOf([...hosts.map(({ host }) => host), ...guards], processorMsOf),
    () => sumOf(hosts, ({ qemu }) => processorMsOf(qemu)),
    () => sumOf(daemons, processorMsOf),
    ...ROLES.map((role) => () => writtenAs(role)),
  ]
  await delay(waitMs * (1 - MEASURED_PART))
  const blocks: number[][] = []
  for (let block = 0; block < BLOCKS; block++) {
    const rates = counts.map(rateOf)
    await delay((waitMs * MEASURED_PART) / BLOCKS)
    blocks.push(rates.map((rate) => rate()))
  }
  const [traffic = [], host = [], qemu = [], daemon = [], active = [], standby = []] = counts.map(
    (_, index) => blocks.map((rates) => rates[index] ?? Number.NaN),
  )
  return {
    bytes: { active: bytesOf(hostsAs('active')), standby: bytesOf(hostsAs('standby')) },
    activeMachineCount: new Set(hostsAs('active').map(({ node }) => node)).size,
    daemonBytes: new Map(lan.nodes.map((node) => [node, bytesBeside(hosts, node)])),
    traffic,
    written: { active, standby },
    processor: { host, qemu, daemon },
  }
}

async function hostsOf(lan: DrillLan, names: readonly string[]): Promise<readonly Host[]> {
  const hosts: Host[] = []
  for (const name of names) {
    const { runner } = await lan.waitProtected(name)
    for (const node of lan.nodes) {
      const [host, qemu] = await pidsOf(node, name)
      if (!host || !qemu) throw new Error(`${name} has no QEMU on ${node.name}`)
      hosts.push({ node, role: node === runner ? 'active' : 'standby', host, qemu })
    }
  }
  return hosts
}

function bytesOf(hosts: readonly Host[]): HostBytes {
  const emulators = hosts.map(({ qemu }) => memoryOf(qemu))
  return {
    guest: sumOf(hosts, ({ host }) => guestBytesOf(host)),
    qemu: sumOf(emulators, ({ all, translated, system }) => all - translated - system),
    host: sumOf(hosts, ({ host }) => memoryOf(host).all),
    anonymous: sumOf(hosts, ({ host }) => anonymousBytesOf(host)),
    system: sumOf(emulators, ({ system }) => system),
    translated: sumOf(emulators, ({ translated }) => translated),
  }
}

function bytesBeside(hosts: readonly Host[], { pids }: DrillNode): number {
  const others = pids.filter((pid) => !hosts.some(({ host, qemu }) => [host, qemu].includes(pid)))
  return sumOf(others, (pid) => unlessGone(() => memoryOf(pid).all) ?? 0)
}
