/** Plans and deploys a project that the node reads itself, such as one that was sent as text. */
import { UsageError } from '@mycelium/component'
import { namesOfNodes, withNodeNames } from '@mycelium/component/core'
import type { GuestSettings } from '../../core/read/select-model.ts'
import type { ReadProject } from '../../read/read-project.ts'
import { type Call, SHARED_STATE } from '../call.ts'
import { makePlan, type Plan } from '../cli/deploy/plan.ts'
import { beyondNamespace, type Input, PROJECT_COMMANDS, type Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { findSetting } from '../https/sites.ts'
import { deployedLines } from '../status/project-lines.ts'
import { ShareStore } from '../shares/store.ts'
import type { ReadRequest } from '../sandbox/text-reader.ts'
import { readText } from '../text/reader.ts'
import { plan, UNKNOWN_CHANGES } from '../plan/plan.ts'
import { admitBeyond } from '../namespace-rights.ts'
import { deploy } from '../deploy/deploy.ts'

type Text = Input<'project.deploy-text'>

/** The caller of a text has seen its plan. */
const CONFIRMED = { isConfirmed: true }
const MAY_REMOVE_FILES =
  'files that an earlier deploy uploaded are removed, unless services can write to them, and ' +
  'passwords in the text replace the earlier ones. To see which: start the project, and plan again'

/** The plan of a project that this node has read. */
type Planned = Plan & { readonly deployment: Input<'project.deploy'> }

export async function planText(
  context: Context,
  input: Text,
  call: Call,
): Promise<Result<'project.plan-text'>> {
  const project = await read(context, input, call)
  return plannedText(context, await planRead(context, project, { ...input, ...CONFIRMED }, call))
}

export async function deployText(
  context: Context,
  input: Text,
  call: Call,
): Promise<Result<'project.deploy-text'>> {
  const project = await read(context, input, call)
  const planned = await planRead(context, project, { ...input, ...CONFIRMED }, call)
  const origin = { open: project.open, isText: true }
  const done = await deploy(context, planned.deployment, call, origin)
  return deployedText(context, planned, done)
}

async function read(
  context: Context,
  { namespace: _, wishes: __, ...text }: Text,
  call: Call,
): Promise<ReadProject> {
  const surroundings = await surroundingsOf(context, text.name, call)
  return await readText(context, { ...text, ...surroundings }, call)
}

/** Returns what the reader of a project needs to know of the network. */
export async function surroundingsOf(
  context: Context,
  name: string,
  call: Call,
): Promise<Required<Pick<ReadRequest, 'shares' | 'setting'>>> {
  const shares = await findShares(context, name, call)
  return { shares, setting: await findSetting(context, name, call) }
}

/** Rejects with `ERR_NODE_FORBIDDEN` if the project needs more rights than the caller has. */
export async function planRead(
  context: Context,
  project: ReadProject,
  { name, namespace, wishes, isConfirmed }: Omit<Input<'project.deploy'>, 'source' | 'defaults'>,
  call: Call,
): Promise<Planned> {
  call.waitFor(SHARED_STATE)
  const wanted = { name, namespace, source: project.source, wishes, isConfirmed }
  const deploymentWith = (defaults: GuestSettings) => admit({ ...wanted, defaults }, call)
  const planned = await makePlan(project, {
    wishes,
    askNode: (defaults) => plan(context, deploymentWith(defaults), call),
    isOnlyPlan: true,
  })
  return { ...planned, deployment: deploymentWith(planned.defaults) }
}

export function plannedText(
  context: Context,
  { found, lines, warnings }: Plan,
): Result<'project.plan-text'> {
  const { isNew = true, lacks = [], changes = [], crowded } = found ?? {}
  const unknown = changes.includes(UNKNOWN_CHANGES) ? [MAY_REMOVE_FILES] : []
  return {
    isNew,
    lines: named(context, lines),
    warnings: named(context, [...warnings, ...unknown]),
    ...(crowded && { crowded: named(context, crowded) }),
    lacks: named(context, lacks),
  }
}

export function deployedText(
  context: Context,
  { found, deployment: { name, source } }: Planned,
  done: Result<'project.deploy'>,
): Result<'project.deploy-text'> {
  const lines = deployedLines(done.project, found?.isNew === true)
  if (source.passwords.length > 0) lines.push(`see its passwords: mycelium data passwords ${name}`)
  return { ...done, lines: named(context, lines) }
}

/** Checks a deployment as the node checks the input of `project.deploy`. */
function admit(wanted: object, call: Call): Input<'project.deploy'> {
  const { data, error } = PROJECT_COMMANDS['project.deploy'].input.safeParse(wanted)
  if (error) {
    const [first] = error.issues
    throw new UsageError(`the project is not valid: ${first?.path.join('.')}: ${first?.message}`)
  }
  admitBeyond(beyondNamespace(data), call)
  return data
}

/** A caller who may not list the shares learns nothing of them. */
async function findShares(
  context: Context,
  project: string,
  call: Call,
): Promise<ReadRequest['shares']> {
  const record = await context.records.find(project, call)
  if (call.actor && !call.actor.useNetworkAdmin) return { known: [], paths: {} }
  const shares = await new ShareStore(context).list(call)
  return { known: shares.map(({ keys: _, ...share }) => share), paths: record?.sharePaths ?? {} }
}

function named({ members }: Context, lines: readonly string[]): string[] {
  const names = namesOfNodes(members())
  return lines.map((line) => withNodeNames(line, names))
}
