import type { Caller, NodeContext, OptionsOf, ResultOf, StateService } from '@mycelium/component'
import type { LAN_COMMANDS } from '@mycelium/lan'
import type { VM_COMMANDS, VmsOfNode } from '@mycelium/vms'
import type { SiteStore } from './site-store.ts'
import type { SharedSlots } from './shared-slots.ts'
import type { ProjectStore } from './store.ts'
import type { UpdateStore } from './update-store.ts'

type Below = typeof VM_COMMANDS & typeof LAN_COMMANDS

export type ProjectsDeps = NodeContext & StateService & VmsOfNode

/** The dependencies that all parts of the component share. */
export interface Context extends Omit<ProjectsDeps, 'call'> {
  readonly records: ProjectStore
  readonly sites: SiteStore
  readonly updates: UpdateStore
  /**
   * The error of each project's last deploy from this node, if it failed. It is not in the shared
   * state, because it may quote the Compose file.
   */
  readonly failedDeploys: Map<string, string>
  /** The commands whose pasted text is being read. */
  readonly readers: SharedSlots
  /** The repositories that are being fetched or deployed. */
  readonly checkouts: SharedSlots
  readonly call: Caller<Below>
}

export type Vm = ResultOf<Below['vm.show']>['vm']
export type NewVm = OptionsOf<Below['vm.create']>
/** The LAN's address range and published VMs. */
export type Lan = ResultOf<Below['house.list']>
