import { codeOf, ConflictError, EXIT_OK, UsageError } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  checkArgument,
  type CommandContext,
  integer,
  type NodeOptions,
  pathsOf,
  readBounded,
  renderTable,
} from '@mycelium/component/cli'
import { decodeText } from '@mycelium/component/core'
import { carryOut, type CommandInput, type CommandResult } from '../commands.ts'
import { imageName } from '../images/commands.ts'
import { memoryFor } from '../core/vm-memory.ts'
import { isMadeHere } from '../images/made-images.ts'
import type { Deployment } from './manifest.ts'
import { createVm, describeNewVm } from './new-vm.ts'
import { renderVms, type Vm } from './vm.ts'

interface DeployOptions extends NodeOptions {
  readonly file: string
  readonly plan?: true
  readonly image?: string
  readonly memory?: number
  readonly network: boolean
}

type NewVm = CommandInput<'vm.create'>

/** Adds `mycelium deploy`. */
export const addDeploy: AddCommand = (program, act) => {
  const deploy = program
    .command('deploy')
    .description('Makes the VM that a manifest describes, unless it is there.')
    .requiredOption('-f, --file <file>', 'YAML of an EndophyteVM; - is standard input')
    .option('--plan', 'only tell what would be made, and what is missing')
    .option('--image <name>', 'what it boots from, whatever the manifest says')
    .option('--memory <MiB>', 'of the guest, whatever the manifest says', integer(64, 1_048_576))
    .option('--no-network', 'without a network: it is seen by its console alone')
  addNodeOptions(deploy).action(act(runDeploy))
}

async function runDeploy(options: DeployOptions, context: CommandContext): Promise<number> {
  const { vm: planned, warnings } = await readManifest(options)
  const vm = { ...planned, network: options.network }
  if (options.plan) return await showPlan({ vm, warnings }, options, context)
  const existing = await findVm(vm.name, options, context)
  const differences = existing ? differencesOf(existing, vm) : []
  if (differences.length > 0) {
    throw new ConflictError(
      `there is a VM ${vm.name} already, with other settings: ${differences.join(', ')}`,
    )
  }
  const made = existing ?? (await createVm(vm, options, context))
  const outcome = existing ? 'unchanged' : 'created'
  const isAwaited = !existing && context.isForPeople
  const lines = isAwaited
    ? await describeNewVm(made, options, context)
    : renderVms([made], context.typed)
  context.result('mycelium.deploy/1', { outcome, vm: made, warnings }, () => [
    ...warnings.map(warningLine),
    ...(existing ? [`${vm.name} is there already, as the manifest says`] : []),
    ...lines,
  ])
  return EXIT_OK
}

async function readManifest({ file, image, memory }: DeployOptions): Promise<Deployment> {
  const overrides = {
    image: image === undefined ? undefined : checkArgument(image, imageName),
    memoryMebibytes: memory,
  }
  const { FILE_BYTES_MAX, parseYaml } = await import('@mycelium/component/yaml')
  const { planDeployment } = await import('./manifest.ts')
  const bytes = await readBounded({ file, what: 'the manifest', bytesMax: FILE_BYTES_MAX })
  const source = file === '-' ? 'standard input' : file
  const manifest = parseYaml(source, decodeText(bytes))
  try {
    return planDeployment(manifest, overrides)
  } catch (cause) {
    if (!(cause instanceof UsageError)) throw cause
    throw new UsageError(`${source}: ${cause.message}`, { cause })
  }
}

/** Also where no node runs: then the manifest alone is judged. */
async function showPlan(
  { vm, warnings }: Deployment,
  options: DeployOptions,
  context: CommandContext,
): Promise<number> {
  const found = await lacksOf(vm, options, context).catch((error: unknown) => {
    if (codeOf(error) !== 'ERR_NODE_NOT_RUNNING') throw error
    return { hosts: [], lacks: unknownWithoutNode(vm) }
  })
  const { name, image, memoryMebibytes, backups, pacing, survive } = vm
  const { hosts, lacks, unable = [] }: Found = found
  const all = [
    ...warnings,
    ...lacks,
    ...unable.map(({ node, why }) => `${node} cannot have it: ${why}`),
  ]
  const plan = {
    name,
    image,
    memoryMebibytes,
    backups,
    ...(pacing && { pacing }),
    ...(survive && { survive }),
    hosts,
  }
  context.result('mycelium.deploy/1', { outcome: 'planned', plan, warnings: all }, () => [
    ...all.map(warningLine),
    ...renderTable(
      ['NAME', 'IMAGE', 'MEMORY', 'BACKUPS', 'NODES'],
      [[name, image, `${memoryMebibytes} MiB`, `${backups}`, hosts.join(' ')]],
    ),
  ])
  return EXIT_OK
}

interface Found {
  readonly hosts: readonly string[]
  readonly lacks: readonly string[]
  readonly unable?: CommandResult<'vm.plan'>['unable']
}

async function lacksOf(vm: NewVm, options: DeployOptions, context: CommandContext): Promise<Found> {
  const existing = await findVm(vm.name, options, context)
  if (existing === undefined) {
    const { signal } = context
    return await carryOut('vm.plan', vm, { paths: pathsOf(options), signal })
  }
  const differences = differencesOf(existing, vm)
  const how = differences.length === 0 ? 'as the manifest says' : differences.join(', ')
  return { hosts: existing.hosts, lacks: [`there is a VM ${vm.name} already: ${how}`] }
}

function unknownWithoutNode({ image, ...guest }: NewVm): string[] {
  const active = memoryFor(guest, 'active')
  const backup = memoryFor(guest, 'backup')
  const why = 'is not known, because no node runs here'
  return [
    ...(isMadeHere(image) ? [] : [`image: whether there is one with the name ${image} ${why}`]),
    `memory: whether a node has ${active} MiB to run it, and others ${backup} MiB each, ${why}`,
  ]
}

async function findVm(
  name: string,
  options: DeployOptions,
  { signal }: CommandContext,
): Promise<Vm | undefined> {
  const { vms } = await carryOut('vm.list', {}, { paths: pathsOf(options), signal })
  return vms.find((vm) => vm.name === name)
}

/** As `memory 256 MiB, not 512 MiB`. */
function differencesOf(existing: Vm, wanted: NewVm): string[] {
  const pacing = ({ pacing: said }: Pick<Vm, 'pacing'>): string => JSON.stringify(said ?? {})
  const yesOrNo = (isSo = false): string => (isSo ? 'yes' : 'no')
  const disk = existing.volume?.mebibytes ?? 0
  const settings = [
    ['image', existing.image, wanted.image],
    ['memory', `${existing.memoryMebibytes} MiB`, `${wanted.memoryMebibytes} MiB`],
    ['backups', `${existing.backups}`, `${wanted.backups}`],
    ['survive', existing.survive ?? 'memory', wanted.survive ?? 'memory'],
    // One that was grown since is as large as it has to be.
    ['disk', `${disk} MiB`, `${Math.max(disk, wanted.diskMebibytes ?? 0)} MiB`],
    ['encrypt', yesOrNo(existing.volume?.isEncrypted), yesOrNo(wanted.encrypt)],
    ['pacing', pacing(existing), pacing(wanted)],
    ['network', yesOrNo(existing.address !== undefined), yesOrNo(wanted.network)],
  ] as const
  return settings.flatMap(([what, is, shouldBe]) =>
    is === shouldBe ? [] : [`${what} ${is}, not ${shouldBe}`],
  )
}

const warningLine = (warning: string): string => `warning: ${warning}`
