/**
 * Plans the next step that replaces a VM's old host processes. An old standby is
 * ended, and its daemon starts a current one. An old active host ends when the guest has moved.
 */
import type { NodeId } from '@mycelium/interface'
import { toDo } from '@mycelium/interface/errors'

/** A machine that hosts the VM, or could. */
export interface RenewedHost {
  readonly node: NodeId
  /**
   * - `old`: its host process runs another release than its daemon, or a replaced file.
   * - `current`: it does neither, or there is none, so that the next one is new.
   * - `unknown`: the daemon or the process has yet to answer.
   * - `absent`: the daemon is unreachable or of another release, so nothing can be done there.
   */
  readonly process: 'old' | 'current' | 'unknown' | 'absent'
  /** True if its process is a standby, and has not been told to end. */
  readonly isStandby: boolean
  readonly isInSync: boolean
  /** True if the guest may run there. */
  readonly mayRun: boolean
  readonly isDrained: boolean
  /** Why its host process failed to start. */
  readonly failure?: string | undefined
}

export interface RenewedVm {
  readonly name: string
  readonly backups: number
  readonly survive?: 'disk' | 'restart' | undefined
  readonly isStopped: boolean
  /** True while another operation changes its hosts or its disk. */
  readonly isChanging: boolean
  /** The node that runs it. There is none while it boots, and until a move is final. */
  readonly active?: NodeId | undefined
  readonly hosts: readonly RenewedHost[]
  /** How many hosts it has outside a renewal. */
  readonly hostCount: number
  /** The machine that would become one more standby. */
  readonly spare?: Pick<RenewedHost, 'node' | 'mayRun'> | undefined
  /** Set once its renewal has begun. `home` is where the guest ran then. */
  readonly renewal?: { readonly home: NodeId; readonly hasExtraHost: boolean } | undefined
  /** Why the guest cannot move, once no further attempt is made. */
  readonly moveFailure?: string | undefined
}

export type RenewalStep =
  /** Nothing more is done for this VM. `left` describes the old processes that stay. */
  | { readonly type: 'leave'; readonly left: readonly string[] }
  | ({ readonly waitsFor: string } & (
      | { readonly type: 'wait' }
      | { readonly type: 'begin'; readonly home: NodeId; readonly extra: NodeId | undefined }
      /** End the process of a standby, if `protector` is still in sync. */
      | { readonly type: 'end'; readonly node: NodeId; readonly protector: NodeId | undefined }
      | { readonly type: 'move'; readonly to: NodeId }
      | { readonly type: 'finish'; readonly hosts: readonly NodeId[] }
    ))

const wait = (waitsFor: string): RenewalStep => ({ type: 'wait', waitsFor })
const isOld = ({ process }: RenewedHost): boolean => process === 'old'
const nodesOf = (hosts: readonly RenewedHost[]): NodeId[] => hosts.map(({ node }) => node)

/** Returns true for a host that is in sync, or is expected to be. */
function isUsable({ process, isDrained, isInSync, failure }: RenewedHost): boolean {
  return process !== 'absent' && !isDrained && (isInSync || failure === undefined)
}

const standbysOf = ({ hosts, active }: RenewedVm): readonly RenewedHost[] =>
  hosts.filter((host) => host.node !== active && isUsable(host))

/** @param mayLackStandby - true if the user accepts that the VM has no standby for a while */
export function planRenewal(vm: RenewedVm, mayLackStandby: boolean): RenewalStep {
  const { name, hosts, active, renewal } = vm
  if (vm.isStopped) return renewal ? finishWith(vm, hosts) : { type: 'leave', left: [] }
  const silent = hosts.find(({ process }) => process === 'unknown')
  if (silent) return wait(`the host process of ${name} on ${silent.node} to answer`)
  const hasOld = hosts.some(isOld)
  if (!renewal && !hasOld) return leave(vm)
  if (vm.survive)
    return renewal ? finishWith(vm, hosts) : leave(vm, `it cannot move live. ${reboot(vm)}`)
  if (vm.isChanging) return wait(`${name} to finish the change of its hosts or its disk`)
  if (active === undefined) return wait(`${name} to run, or to be stopped`)
  const extra = extraHostOf(vm)
  const obstacle = hasOld ? obstacleOf(vm, extra, mayLackStandby) : undefined
  if (obstacle !== undefined) return renewal ? finish(vm) : leave(vm, obstacle)
  if (hasOld && (extra ?? !renewal)) {
    const waitsFor = `${name} to get new host processes`
    return { type: 'begin', home: renewal?.home ?? active, extra: extra?.node, waitsFor }
  }
  return endOldStandby(vm, mayLackStandby) ?? moveGuest(vm) ?? finish(vm)
}

/** Returns the standby to add. With two, one protects the guest while the other is replaced. */
function extraHostOf(vm: RenewedVm): RenewedVm['spare'] {
  const isShort = standbysOf(vm).length < Math.min(vm.backups + 1, 2)
  return isShort && !vm.renewal?.hasExtraHost ? vm.spare : undefined
}

/** Returns why the old processes must stay, and the remedy, if they must. */
function obstacleOf(
  vm: RenewedVm,
  extra: RenewedVm['spare'],
  mayLackStandby: boolean,
): string | undefined {
  const { name, backups: standbyCount, moveFailure } = vm
  const standbys = [...standbysOf(vm), ...(extra ? [extra] : [])]
  const active = vm.hosts.find(({ node }) => node === vm.active)
  const migrate = `run mycelium vm migrate ${name}`
  if (active?.process === 'absent')
    return `it runs on ${active.node}, which is unreachable or not upgraded. ${reboot(vm)}`
  if (active?.process === 'old') {
    if (moveFailure !== undefined) {
      const fix = standbyCount > 0 ? toDo('', `when it is less busy, ${migrate}`) : reboot(vm)
      return `it could not be moved (${moveFailure}). ${fix}`
    }
    if (!standbys.some(({ mayRun }) => mayRun)) return `no other machine can run it. ${reboot(vm)}`
  }
  if (standbyCount === 0 || mayLackStandby || standbys.length >= 2) return undefined
  return toDo(
    'no further machine can be its standby meanwhile',
    `if it may be unprotected for a while, ${migrate} twice`,
  )
}

function reboot({ name }: RenewedVm): string {
  const again = `mycelium vm stop ${name} and mycelium vm start ${name}`
  return toDo('', `when it may boot again, run ${again}`)
}

/** Returns nothing once all standbys are current and in sync. */
function endOldStandby(vm: RenewedVm, mayLackStandby: boolean): RenewalStep | undefined {
  const { name, hosts, active } = vm
  const standbys = standbysOf(vm)
  const old = hosts.filter((host) => host.node !== active && isOld(host))
  const ending = old.find(({ isStandby }) => !isStandby)
  if (ending) return wait(`the old host process of ${name} on ${ending.node} to end`)
  const late = standbys.find((host) => !host.isInSync && !isOld(host))
  if (late) return waitForSync(vm, late)
  // One that is not in sync goes first, since it protects nothing.
  const [next] = old.toSorted((one, other) => Number(one.isInSync) - Number(other.isInSync))
  if (next === undefined) return undefined
  const others = standbys.filter((host) => host !== next)
  const protector = others.find(({ isInSync }) => isInSync)?.node
  const [awaited] = others
  const isAllowed = vm.backups === 0 || mayLackStandby
  if (protector === undefined && (awaited ?? !isAllowed)) return waitForSync(vm, awaited ?? next)
  const waitsFor = `the standby of ${name} on ${next.node} to start again`
  return { type: 'end', node: next.node, protector, waitsFor }
}

/** Moves the guest off an old host, and then back to the machine where it ran. */
function moveGuest(vm: RenewedVm): RenewalStep | undefined {
  const { name, hosts, active, renewal, moveFailure } = vm
  const mustMove = hosts.some((host) => host.node === active && isOld(host))
  const able = standbysOf(vm).filter(({ mayRun }) => mayRun)
  const home = able.find(({ node }) => node === renewal?.home)
  const target = home ?? (mustMove ? able[0] : undefined)
  if (target === undefined || moveFailure !== undefined) return undefined
  return { type: 'move', to: target.node, waitsFor: `${name} to move to ${target.node}` }
}

/** Gives up the surplus host: one that is of no use, or else the one that was added last. */
function finish(vm: RenewedVm): RenewalStep {
  const { hosts, active, hostCount } = vm
  const surplus = hosts
    .filter(({ node, isDrained }) => node !== active && !isDrained)
    .toReversed()
    .toSorted((one, other) => Number(isUsable(one)) - Number(isUsable(other)))
    .slice(0, Math.max(0, hosts.length - hostCount))
  const late = standbysOf(vm).find((host) => !host.isInSync && !surplus.includes(host))
  if (late && surplus.some(({ isInSync }) => isInSync)) return waitForSync(vm, late)
  const kept = hosts.filter((host) => !surplus.includes(host))
  return finishWith(vm, kept)
}

function finishWith({ name }: RenewedVm, hosts: readonly RenewedHost[]): RenewalStep {
  return { type: 'finish', hosts: nodesOf(hosts), waitsFor: `${name} to have its former hosts` }
}

function waitForSync({ name }: RenewedVm, { node }: RenewedHost): RenewalStep {
  return wait(`${name} to be in sync on ${node}`)
}

function leave({ name, hosts }: RenewedVm, obstacle = ''): RenewalStep {
  const old = nodesOf(hosts.filter(isOld)).join(' and ')
  const stays = `The VM ${name} keeps its old host process on ${old}, because ${obstacle}.`
  const unchecked = hosts
    .filter(({ process }) => process === 'absent')
    .map(
      ({ node }) =>
        `The host process of ${name} on ${node} was not checked, because that node is ` +
        'unreachable or not upgraded.',
    )
  return { type: 'leave', left: [...(old ? [stays] : []), ...unchecked] }
}
