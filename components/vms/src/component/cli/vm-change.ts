/** Implements `mycelium vm change`. */
import { EXIT_FAILED, UsageError } from '@mycelium/component'
import { acceptLosses, checkArgument, type CommandAction } from '@mycelium/component/cli'
import { vmName } from '@mycelium/lan'
import { type CommandInput, execute } from '../commands.ts'
import { ignoredDelay } from '../../core/health/delay-texts.ts'
import { renderChanged } from './render-vms.ts'
import { checkUnowned } from './review.ts'
import { warningLine } from './warning-line.ts'

type Input = CommandInput<'vm.change'>

export interface ChangeOptions extends Pick<Input, 'cpus' | 'diskBus'> {
  readonly memory?: number
  readonly disk?: number
  readonly maxDelay?: number
  readonly nic?: Input['networkModel']
  readonly yes?: true
}

/** Fails without a change if the user declines to take memory that other programs use. */
export const changeVm: CommandAction<ChangeOptions> = async (options, context, [given = '']) => {
  const { memory, cpus, disk, diskBus, nic, maxDelay } = options
  const { note, progress } = context
  const name = checkArgument(given, vmName)
  if ((memory ?? cpus ?? disk ?? diskBus ?? nic ?? maxDelay) === undefined) {
    throw new UsageError(
      'give at least one of --memory, --cpus, --disk, --disk-bus, --nic and --max-delay',
    )
  }
  const { vm } = await execute('vm.show', { name }, context)
  // A project's next deploy keeps its disk and its target, and its owner may lack the Compose file.
  const isKept = (memory ?? cpus ?? diskBus ?? nic) === undefined
  const awaitsProject = isKept && vm.belongsTo?.startsWith('project ')
  if (!awaitsProject) checkUnowned(vm)
  else if (vm.state === 'running' && (disk ?? 0) > (vm.diskMebibytes ?? 0))
    progress(`restarting the guest of ${name}, and waiting for its services`)
  if (memory !== undefined && memory > vm.memoryMebibytes) {
    const larger = { name, image: vm.image, memoryMebibytes: memory, cpus: cpus ?? vm.cpus }
    const { crowded = [] } = await execute('vm.plan', { ...larger, fits: true }, context)
    if (!(await acceptLosses(crowded, options, context))) return EXIT_FAILED
  }
  const devices = { ...(diskBus && { diskBus }), ...(nic && { networkModel: nic }) }
  const input = { name, memoryMebibytes: memory, cpus, diskMebibytes: disk, ...devices }
  const target = { maxDelayMs: maxDelay }
  const changed = await execute('vm.change', { ...input, ...target, awaitsProject }, context)
  for (const line of ignoredDelay(target, changed.vm)) note(warningLine(line))
  if (maxDelay !== undefined) {
    const { maxDelayMs } = changed.vm
    note(`target delay of ${name}: ${maxDelayMs ? `${maxDelayMs} ms` : 'auto'}`)
  }
  context.result('mycelium.vm.change/1', changed, () => renderChanged(changed, context.typed))
}
