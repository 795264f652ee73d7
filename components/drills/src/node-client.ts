/** A typed client for the commands that drills send to the nodes under test. */
import { BACKUP_COMMANDS } from '@mycelium/backup/component'
import {
  type Client,
  clientOf,
  NODE_COMMANDS,
  type NodeCommands,
  type OptionsOf,
  type ResultOf,
} from '@mycelium/component'
import { PROJECT_COMMANDS } from '@mycelium/compose/component'
import { ENDPOINTS_COMMANDS } from '@mycelium/endpoints/component'
import { HISTORY_COMMANDS, OVERVIEW_COMMANDS } from '@mycelium/events/component'
import { LAN_COMMANDS } from '@mycelium/lan'
import { PLACEMENT_COMMANDS, UPGRADE_COMMANDS } from '@mycelium/management/component'
import { PROCESS_COMMANDS } from '@mycelium/processes/component'
import { LINKS_COMMANDS } from '@mycelium/rhizomorph/component'
import { PLACE_COMMANDS, primaryStatus, STATE_COMMANDS } from '@mycelium/spores/component'
import { VOLUME_COMMANDS } from '@mycelium/storage/component'
import { VM_COMMANDS } from '@mycelium/vms'

const status: NodeCommands['status'] = NODE_COMMANDS.status

type Status = Omit<typeof status, 'output'> & {
  readonly output: ReturnType<typeof status.output.extend<{ primary: typeof primaryStatus }>>
}
type Commands = Omit<NodeCommands, 'status'> & { readonly status: Status } & typeof STATE_COMMANDS &
  typeof PLACE_COMMANDS &
  typeof LINKS_COMMANDS &
  typeof ENDPOINTS_COMMANDS &
  typeof VOLUME_COMMANDS &
  typeof VM_COMMANDS &
  typeof LAN_COMMANDS &
  typeof HISTORY_COMMANDS &
  typeof OVERVIEW_COMMANDS &
  Pick<typeof PROJECT_COMMANDS, 'project.list'> &
  Pick<typeof PROCESS_COMMANDS, 'process.list' | 'process.move'> &
  Pick<typeof BACKUP_COMMANDS, 'backup.show'> &
  Pick<typeof PLACEMENT_COMMANDS, 'placement.capacity' | 'placement.plan'> &
  Pick<typeof UPGRADE_COMMANDS, 'upgrades.status'>

const COMMANDS: Commands = {
  ...NODE_COMMANDS,
  status: { ...status, output: status.output.extend({ primary: primaryStatus }) },
  ...STATE_COMMANDS,
  ...PLACE_COMMANDS,
  ...LINKS_COMMANDS,
  ...ENDPOINTS_COMMANDS,
  ...VOLUME_COMMANDS,
  ...VM_COMMANDS,
  ...LAN_COMMANDS,
  ...HISTORY_COMMANDS,
  ...OVERVIEW_COMMANDS,
  'project.list': PROJECT_COMMANDS['project.list'],
  'process.list': PROCESS_COMMANDS['process.list'],
  'process.move': PROCESS_COMMANDS['process.move'],
  'backup.show': BACKUP_COMMANDS['backup.show'],
  'placement.capacity': PLACEMENT_COMMANDS['placement.capacity'],
  'placement.plan': PLACEMENT_COMMANDS['placement.plan'],
  'upgrades.status': UPGRADE_COMMANDS['upgrades.status'],
}

export type CommandName = keyof Commands
export type CommandOptions<Name extends CommandName> = OptionsOf<Commands[Name]>
export type CommandResult<Name extends CommandName> = ResultOf<Commands[Name]>
export type FullStatus = CommandResult<'status'>

/** Executes a command on a node. */
export const carryOut: Client<Commands> = clientOf(COMMANDS)
