/** Implements `mycelium deploy` for VM manifests. */
import { codeOf, ConflictError, EXIT_OK, UsageError } from '@mycelium/component'
import {
  checkArgument,
  type CommandContext,
  type NodeOptions,
  pathsOf,
  renderTable,
} from '@mycelium/component/cli'
import { parseYaml } from '@mycelium/component/yaml'
import { execute, type CommandInput, type CommandResult } from '../commands.ts'
import { imageName } from '../images/commands.ts'
import { memoryFor } from '../../core/vm-memory.ts'
import { isMadeHere } from '../images/made-images.ts'
import { type Deployment, planDeployment } from './manifest.ts'
import { createVm, describeNewVm, warningLine } from './new-vm.ts'
import { renderVms, type Vm } from './vm.ts'

interface DeployOptions extends NodeOptions {
  readonly plan?: true
  readonly image?: string
  readonly memory?: number | undefined
  readonly network: boolean
}

type NewVm = CommandInput<'vm.create'>

interface ManifestText {
  /** Where the text came from, for error messages. */
  readonly source: string
  readonly text: string
}

/** Creates the VM that a manifest describes, unless it already exists. */
export async function deployManifest(
  manifest: ManifestText,
  options: DeployOptions,
  context: CommandContext,
): Promise<number> {
  const { vm: planned, warnings } = readManifest(manifest, options)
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
  const all = [...warnings, ...(made.warnings ?? [])]
  context.result('mycelium.deploy/1', { outcome, vm: made, warnings: all }, () => [
    ...all.map(warningLine),
    ...(existing ? [`${vm.name} is there already, as the manifest says`] : []),
    ...lines,
  ])
  return EXIT_OK
}

function readManifest(
  { source, text }: ManifestText,
  { image, memory }: DeployOptions,
): Deployment {
  const overrides = {
    image: image === undefined ? undefined : checkArgument(image, imageName),
    memoryMebibytes: memory,
  }
  const manifest = parseYaml(source, text)
  try {
    return planDeployment(manifest, overrides)
  } catch (cause) {
    if (!(cause instanceof UsageError)) throw cause
    throw new UsageError(`${source}: ${cause.message}`, { cause })
  }
}

/** Prints the plan. If no node is running, only the manifest itself is checked. */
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
  const { hosts, lacks, unable = [], warnings: ofHosts = [] }: Found = found
  const all = [
    ...warnings,
    ...ofHosts,
    ...lacks,
    ...unable.map(({ node, why }) => `${node} cannot host it: ${why}`),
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
      ['NAME', 'IMAGE', 'MEMORY', 'STANDBYS', 'NODES'],
      [[name, image, `${memoryMebibytes} MiB`, `${backups}`, hosts.join(' ')]],
    ),
  ])
  return EXIT_OK
}

interface Found {
  readonly hosts: readonly string[]
  readonly lacks: readonly string[]
  readonly unable?: CommandResult<'vm.plan'>['unable']
  readonly warnings?: readonly string[] | undefined
}

async function lacksOf(vm: NewVm, options: DeployOptions, context: CommandContext): Promise<Found> {
  const existing = await findVm(vm.name, options, context)
  if (existing === undefined) {
    const { signal } = context
    return await execute('vm.plan', vm, { paths: pathsOf(options), signal })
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
  const { vms } = await execute('vm.list', {}, { paths: pathsOf(options), signal })
  return vms.find((vm) => vm.name === name)
}

/** Lists the settings that differ, such as `memory 256 MiB, not 512 MiB`. */
export function differencesOf(existing: Vm, wanted: NewVm): string[] {
  const pacing = ({ pacing: said }: Pick<Vm, 'pacing'>): string => JSON.stringify(said ?? {})
  const yesOrNo = (isSo = false): string => (isSo ? 'yes' : 'no')
  const disk = existing.volume?.mebibytes ?? 0
  const settings = [
    ['image', existing.image, wanted.image],
    ['memory', `${existing.memoryMebibytes} MiB`, `${wanted.memoryMebibytes} MiB`],
    ['standbys', `${existing.backups}`, `${wanted.backups}`],
    ['survive', existing.survive ?? 'memory', wanted.survive ?? 'memory'],
    // A disk that has been grown since still satisfies the manifest.
    ['disk', `${disk} MiB`, `${Math.max(disk, wanted.diskMebibytes ?? 0)} MiB`],
    ['encrypt', yesOrNo(existing.volume?.isEncrypted), yesOrNo(wanted.encrypt)],
    ['pacing', pacing(existing), pacing(wanted)],
    ['network', yesOrNo(existing.address !== undefined), yesOrNo(wanted.network)],
  ] as const
  return settings.flatMap(([what, is, shouldBe]) =>
    is === shouldBe ? [] : [`${what} ${is}, not ${shouldBe}`],
  )
}
