/** Plans and deploys a project that the caller has sent as text. */
import { UsageError } from '@mycelium/component'
import { namesOfNodes, withNodeNames } from '@mycelium/component/core'
import type { GuestSettings } from '../../core/read/select-model.ts'
import type { ReadProject } from '../../read/read-project.ts'
import { type Call, SHARED_STATE } from '../call.ts'
import { makePlan, type Plan } from '../cli/deploy-plan.ts'
import { beyondNamespace, type Input, PROJECT_COMMANDS, type Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { findSetting } from '../https/sites.ts'
import { deployedLines } from '../project-lines.ts'
import { ShareStore } from '../shares/store.ts'
import type { ReadRequest } from '../text/reader-process.ts'
import { readText } from '../text/reader.ts'
import { plan, UNKNOWN_CHANGES } from './plan.ts'
import { admitBeyond } from './plan-namespace.ts'
import { deployResuming } from './resume-deploy.ts'

type Text = Input<'project.deploy-text'>

const MAY_REMOVE_FILES =
  'files that an earlier deploy uploaded are removed, unless services can write to them, and ' +
  'passwords in the text replace the earlier ones. To see which: start the project, and plan again'

export async function planText(
  context: Context,
  input: Text,
  call: Call,
): Promise<Result<'project.plan-text'>> {
  const { found, lines, warnings } = await readAndPlan(context, input, call)
  const { isNew = true, lacks = [], changes = [] } = found ?? {}
  const unknown = changes.includes(UNKNOWN_CHANGES) ? [MAY_REMOVE_FILES] : []
  return {
    isNew,
    lines: named(context, lines),
    warnings: named(context, [...warnings, ...unknown]),
    lacks: named(context, lacks),
  }
}

export async function deployText(
  context: Context,
  input: Text,
  call: Call,
): Promise<Result<'project.deploy-text'>> {
  const { found, deployment, source, open } = await readAndPlan(context, input, call)
  const done = await deployResuming(context, deployment, call, { open, isText: true })
  const lines = deployedLines(done.project, found?.isNew === true)
  if (source.passwords.length > 0)
    lines.push(`see its passwords: mycelium data passwords ${input.name}`)
  return { ...done, lines: named(context, lines) }
}

async function readAndPlan(
  context: Context,
  { namespace, wishes, ...text }: Text,
  call: Call,
): Promise<Plan & ReadProject & { readonly deployment: Input<'project.deploy'> }> {
  const { name } = text
  const shares = await findShares(context, name, call)
  const setting = await findSetting(context, name, call)
  const project = await readText(context, { ...text, setting, shares }, call)
  call.waitFor(SHARED_STATE)
  const wanted = { name, namespace, source: project.source, wishes, isConfirmed: true }
  const deploymentWith = (defaults: GuestSettings) => admit({ ...wanted, defaults }, call)
  const planned = await makePlan(project, {
    wishes,
    askNode: (defaults) => plan(context, deploymentWith(defaults), call),
    isOnlyPlan: true,
  })
  return { ...project, ...planned, deployment: deploymentWith(planned.defaults) }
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
