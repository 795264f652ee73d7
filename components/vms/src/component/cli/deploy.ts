/** Implements `mycelium deploy` for VM manifests. */
import { statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { codeOf, ConflictError, EXIT_FAILED, EXIT_OK, UsageError } from '@mycelium/component'
import {
  acceptLosses,
  type ActionContext,
  checkArgument,
  type CommandContext,
  type NodeOptions,
  pathsOf,
  renderTable,
} from '@mycelium/component/cli'
import { parseYaml } from '@mycelium/component/yaml'
import { toDo } from '@mycelium/interface/errors'
import { execute, type CommandInput } from '../commands.ts'
import { imageName } from '../images/commands.ts'
import { memoryFor } from '../../core/memory/vm-memory.ts'
import { isMadeHere } from '../images/made-images.ts'
import type { VmChange } from '../manifest-changes.ts'
import { readCloudOptions } from './cloud-options.ts'
import { type Deployment, planDeployment } from './manifest.ts'
import { linkLines } from '../../core/placement/link-estimate.ts'
import { acceptCosts, createVm, describeNewVm } from './new-vm.ts'
import { type CallVms, checkUnowned, replaceVm, reviewManifest } from './review.ts'
import { renderVms, type Vm } from './render-vms.ts'
import { warningLine } from './warning-line.ts'

interface DeployOptions extends NodeOptions {
  readonly plan?: true
  readonly replace?: true
  readonly yes?: true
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

const EFFECTS = { live: 'needs no boot', boot: 'needs a boot', never: 'cannot be changed' } as const

/** Creates the VM that a manifest describes. If it exists, it is changed only with `replace`. */
export async function deployManifest(
  manifest: ManifestText,
  options: DeployOptions,
  context: CommandContext,
): Promise<number> {
  const { vm: planned, warnings } = await readManifest(manifest, options)
  const vm = { ...planned, network: options.network }
  const atNode = { ...context, paths: pathsOf(options) }
  const deployment = { vm, warnings }
  if (options.plan) return await showPlan(deployment, atNode)
  const existing = await findVm(callOf(atNode), vm.name)
  return existing
    ? await deployAgain(deployment, existing, options, atNode)
    : await deployNew(deployment, options, atNode)
}

function callOf(context: ActionContext): CallVms {
  return (name, input) => execute(name, input, context)
}

async function deployNew(
  { vm, warnings }: Deployment,
  options: DeployOptions,
  context: ActionContext,
): Promise<number> {
  const call = callOf(context)
  const { wanted, plan } = await reviewManifest(call, vm, undefined)
  if (!(await acceptCosts(wanted, { ...options, isModeChosen: true }, context))) return EXIT_FAILED
  const made = await createVm(plan.unmet ? { ...vm, fits: true } : wanted, context)
  // An image that was built just now may have further limits.
  const review = await reviewManifest(call, vm, made)
  const lines = context.isForPeople ? await describeNewVm(wanted, context) : []
  const all = [...warnings, ...review.warnings, ...(made.warnings ?? [])]
  context.result('mycelium.deploy/1', { outcome: 'created', vm: made, warnings: all }, () => [
    ...all.map(warningLine),
    ...lines,
  ])
  return EXIT_OK
}

async function deployAgain(
  { vm: asked, warnings }: Deployment,
  existing: Vm,
  options: DeployOptions,
  context: ActionContext,
): Promise<number> {
  const { name } = existing
  const call = callOf(context)
  const review = await reviewManifest(call, asked, existing)
  const { changes, differences } = review
  const isChanged = options.replace === true && changes.length > 0
  if (isChanged) checkUnowned(existing)
  else if (changes.some(({ isConflict }) => isConflict)) {
    throw new ConflictError(`there is a VM ${name} already, with other settings: ${differences}`, {
      remedy: 'see --plan, and give --replace',
    })
  }
  if (isChanged && !(await acceptLosses(review.plan.crowded ?? [], options, context)))
    return EXIT_FAILED
  const vm = isChanged ? await replaceVm(call, existing, review) : existing
  const kept = differences && !isChanged && toDo(`${name} keeps ${differences}`, 'give --replace')
  const all = [...warnings, ...review.warnings, ...(kept ? [kept] : []), ...(vm.warnings ?? [])]
  const outcome = isChanged ? 'changed' : 'unchanged'
  context.result('mycelium.deploy/1', { outcome, vm, changes, warnings: all }, () => [
    ...all.map(warningLine),
    ...(changes.length === 0 ? [`${name} is there already, as the manifest says`] : []),
    ...(isChanged ? changes.map(({ setting, to }) => `${name} now has ${setting} ${to}`) : []),
    ...renderVms([vm], context.typed),
  ])
  return EXIT_OK
}

async function readManifest(
  { source, text }: ManifestText,
  { image, memory }: DeployOptions,
): Promise<Deployment> {
  const overrides = {
    image: image === undefined ? undefined : checkArgument(image, imageName),
    memoryMebibytes: memory,
  }
  const manifest = parseYaml(source, text)
  try {
    const { customization } = planDeployment(manifest, overrides)
    const userData = await findUserData(source, customization)
    return planDeployment(manifest, { ...overrides, userData })
  } catch (cause) {
    if (!(cause instanceof UsageError)) throw cause
    throw new UsageError(`${source}: ${cause.message}`, { cause })
  }
}

/** Reads the user data of this name. A manifest cannot name a file in another directory. */
async function findUserData(manifest: string, name = ''): Promise<string | undefined> {
  if (!/^\w[\w.-]{0,200}$/.test(name)) return undefined
  const cloudInit = ['', '.yaml', '.yml']
    .filter((ending) => name + ending !== basename(manifest))
    .map((ending) => join(dirname(manifest), name + ending))
    .find((path) => statSync(path, { throwIfNoEntry: false })?.isFile())
  return cloudInit && (await readCloudOptions({ cloudInit })).cloudInit
}

/** Prints the plan. If no node is running, only the manifest itself is checked. */
async function showPlan({ vm, warnings }: Deployment, context: ActionContext): Promise<number> {
  const found = await planWithNode(vm, context).catch((error: unknown): Found => {
    if (codeOf(error) !== 'ERR_NODE_NOT_RUNNING') throw error
    return { wanted: vm, hosts: [], warnings: unknownWithoutNode(vm), changes: [] }
  })
  const { wanted, hosts, changes, link, siteDelay } = found
  const { name, image, memoryMebibytes, cpus, diskMebibytes, pacing, maxDelayMs, survive } = wanted
  const all = [...warnings, ...found.warnings]
  const plan = {
    ...{ name, image, memoryMebibytes, cpus, backups: wanted.backups, hosts, changes },
    ...(diskMebibytes && { diskMebibytes }),
    ...(wanted.tuning && { tuning: wanted.tuning }),
    ...(pacing && { pacing }),
    ...(maxDelayMs && { maxDelayMs }),
    ...(survive && { survive }),
    ...(link && { link }),
    ...(siteDelay && { siteDelay }),
  }
  const rows = changes.map(({ setting, from, to, effect }) => [setting, from, to, EFFECTS[effect]])
  context.result('mycelium.deploy/1', { outcome: 'planned', plan, warnings: all }, () => [
    ...all.map(warningLine),
    ...renderTable(
      ['NAME', 'IMAGE', 'MEMORY', 'STANDBYS', 'NODES'],
      [[name, image, `${memoryMebibytes} MiB`, `${wanted.backups}`, hosts.join(' ')]],
    ),
    ...linkLines({ link, hosts, memoryMebibytes }).map((line) => context.typed(line)),
    ...(siteDelay ? [siteDelay] : []),
    ...(rows.length > 0
      ? ['', ...renderTable(['SETTING', 'NOW', 'MANIFEST', 'CHANGE'], rows)]
      : []),
  ])
  return EXIT_OK
}

interface Found {
  readonly wanted: NewVm
  readonly hosts: readonly string[]
  readonly warnings: readonly string[]
  readonly changes: readonly VmChange[]
  readonly link?: Vm['link']
  readonly siteDelay?: Vm['siteDelay']
}

async function planWithNode(vm: NewVm, context: ActionContext): Promise<Found> {
  const existing = await findVm(callOf(context), vm.name)
  const review = await reviewManifest(callOf(context), vm, existing)
  const { lacks, unable = [], warnings = [] } = review.plan
  const how = review.differences || 'as the manifest says'
  const lines = existing
    ? [
        `there is a VM ${vm.name} already: ${how}`,
        ...(review.plan.unmet ? [...warnings, ...lacks] : []),
      ]
    : [...warnings, ...lacks, ...unable.map(({ node, why }) => `${node} cannot host it: ${why}`)]
  const { hosts, link, siteDelay } = existing ?? review.plan
  return { ...review, hosts, link, siteDelay, warnings: [...review.warnings, ...lines] }
}

function unknownWithoutNode({ image, ...guest }: NewVm): string[] {
  const active = memoryFor(guest, 'active')
  const standby = memoryFor(guest, 'backup')
  const why = 'is not known, because no node runs here'
  return [
    ...(isMadeHere(image) ? [] : [`image: whether there is one with the name ${image} ${why}`]),
    `memory: whether a node has ${active} MiB to run it, and others ${standby} MiB each, ${why}`,
  ]
}

/** Reads the current VM. A list would come from a cache, which can lack one that was just made. */
async function findVm(call: CallVms, name: string): Promise<Vm | undefined> {
  try {
    return (await call('vm.show', { name })).vm
  } catch (error) {
    if (codeOf(error) !== 'ERR_NODE_USAGE') throw error
    return undefined
  }
}
