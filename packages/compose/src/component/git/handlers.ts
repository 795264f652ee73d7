/** Plans and deploys a project from a git repository. */
import { randomUUID } from 'node:crypto'
import { admitByName } from '@mycelium/access/component'
import { UsageError } from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { COMMIT, haveSameServer } from '../../core/git/address.ts'
import type { ReadProject } from '../../read/read-project.ts'
import type { Call } from '../call.ts'
import { rows } from '../cli/deploy-lines.ts'
import { type Input, PROJECT_COMMANDS, type Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { ENDS_FOLLOWING } from '../handlers/plan.ts'
import { namespaceOfNew } from '../handlers/plan-namespace.ts'
import { deployResuming } from '../handlers/resume-deploy.ts'
import { deployedText, plannedText, planRead, surroundingsOf } from '../handlers/text.ts'
import type { ProjectRecord } from '../store.ts'
import { originLine } from './describe.ts'
import { type Checkout, checkOut } from './reader.ts'
import type { Following, GitOrigin, Repository } from './schemas.ts'
import { GIT_CREDENTIAL } from './secret.ts'

type GitInput = Input<'project.deploy-git'>

export async function planGit(
  context: Context,
  input: GitInput,
  call: Call,
): Promise<Result<'project.plan-git'>> {
  await using checkout = await fetch(context, input, call)
  const planned = await planRead(context, projectOf(checkout), input, call)
  const { commit, hostKey } = checkout
  const about = [
    originLine({ ...input, commit }),
    ...(hostKey ? [`its server has the host key ${hostKey}`] : []),
    ...(input.follow ? [followLine(input, call)] : []),
  ]
  const [first = '', ...others] = planned.lines
  const lines = [first, ...rows('commit', about), ...others]
  const warnings = planned.warnings.filter((one) => !input.follow || one !== ENDS_FOLLOWING)
  return { ...plannedText(context, { ...planned, lines, warnings }), commit, hostKey }
}

export async function deployGit(
  context: Context,
  input: GitInput,
  call: Call,
): Promise<Result<'project.deploy-git'>> {
  await using checkout = await fetch(context, input, call)
  const project = projectOf(checkout)
  const planned = await planRead(context, project, input, call)
  const done = await deployResuming(context, planned.deployment, call, {
    open: project.open,
    git: originOf(input, checkout),
    following: input.follow ? await followingOf(context, input, checkout, call) : undefined,
  })
  return deployedText(context, planned, done)
}

export function originOf({ url, ref, path }: Repository, { commit, hostKey }: Checkout): GitOrigin {
  return { url, ref, path, commit, hostKey }
}

/** Admits a person or a key to a deploy of a project, by the roles that it has now. */
export function admitFollower(
  context: Context,
  setBy: string,
  target: Pick<ProjectRecord, 'name' | 'namespace'>,
): ReturnType<typeof admitByName> {
  return admitByName(context, setBy, PROJECT_COMMANDS['project.deploy-git'].access, target)
}

async function fetch(context: Context, input: GitInput, call: Call): Promise<Checkout> {
  const { name, url, ref = '', credential, env, login, sharePaths, https, plainHttp } = input
  if (input.follow && COMMIT.test(ref))
    throw new UsageError('a commit never changes. To do: follow a branch or a tag')
  const record = await context.records.find(name, call)
  const { namespace = DEFAULT_NAMESPACE } = record ?? namespaceOfNew(input, call)
  // A caller whose roles cannot be looked up later, such as a bridge, is refused now.
  if (input.follow && call.actor)
    (await admitFollower(context, call.actor.name, { name, namespace }))[Symbol.dispose]()
  const known = [record?.following?.repository, record?.git].find(
    (one) => one && haveSameServer([one.url, url]),
  )
  const repository = repositoryOf(input, input.hostKey ?? known?.hostKey)
  const given = { name, namespace, credential, env, login, sharePaths, https, plainHttp }
  const surroundings = await surroundingsOf(context, name, call)
  return await checkOut(
    context,
    { ...given, ...surroundings, repository, commit: input.commit },
    call,
  )
}

function repositoryOf(
  { url, ref, path, profiles, authorities, registryAuthorities }: GitInput,
  hostKey: string | undefined,
): Repository {
  return { url, ref, path, profiles, authorities, registryAuthorities, hostKey }
}

function projectOf({ project, refusal = '' }: Checkout): ReadProject {
  if (project) return project
  throw new UsageError(refusal)
}

function followLine({ credential }: GitInput, { actor }: Call): string {
  const roles = actor ? `, with the roles that ${actor.name} has then` : ''
  const kept = credential === undefined ? '' : '; the full nodes keep the credential'
  return `later commits are deployed too${roles}${kept}`
}

async function followingOf(
  context: Context,
  input: GitInput,
  { commit, hostKey }: Checkout,
  call: Call,
): Promise<Following | undefined> {
  const { name, credential, env } = input
  const following: Following = {
    ...{ id: randomUUID(), repository: repositoryOf(input, hostKey), seen: commit, keys: {} },
    setBy: call.actor?.name,
    hasEnv: env !== undefined || undefined,
  }
  if (credential === undefined) return following
  const record = await context.records.find(name, call)
  const previous = record && GIT_CREDENTIAL.holdersOf(record).length > 0 ? record : undefined
  const secret = Buffer.from(credential)
  return GIT_CREDENTIAL.seal(context, { name, following }, secret, { previous }).following
}
