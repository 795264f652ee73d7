/** Implements `mycelium vm change`. */
import { UsageError } from '@mycelium/component'
import { type CommandContext, type NodeOptions, pathsOf } from '@mycelium/component/cli'
import { type CommandInput, type CommandResult, execute } from '../commands.ts'
import { checkUnowned } from './review.ts'

type Input = CommandInput<'vm.change'>

export interface ChangeOptions extends NodeOptions, Pick<Input, 'cpus' | 'diskBus'> {
  readonly memory?: number
  readonly disk?: number
  readonly nic?: Input['networkModel']
}

export async function changeVm(
  name: string,
  { memory, cpus, disk, diskBus, nic, ...options }: ChangeOptions,
  { signal }: CommandContext,
): Promise<CommandResult<'vm.change'>> {
  if ((memory ?? cpus ?? disk ?? diskBus ?? nic) === undefined)
    throw new UsageError('give at least one of --memory, --cpus, --disk, --disk-bus and --nic')
  const init = { paths: pathsOf(options), signal }
  const { vm } = await execute('vm.show', { name }, init)
  // A project's next deploy keeps a larger disk, and its owner may lack the Compose file.
  const isGrowth = (memory ?? cpus ?? diskBus ?? nic) === undefined
  if (!(isGrowth && vm.belongsTo?.startsWith('project '))) checkUnowned(vm)
  const devices = { ...(diskBus && { diskBus }), ...(nic && { networkModel: nic }) }
  const input = { name, memoryMebibytes: memory, cpus, diskMebibytes: disk, ...devices }
  return await execute('vm.change', input, init)
}
