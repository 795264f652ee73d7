/** Plans and deploys a project from a git repository. */
import { randomUUID } from 'node:crypto'
import { admitByName } from '@mycelium/access/component'
import { UsageError } from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { SIGNED_RECORD_BYTES_MAX } from '@mycelium/identity'
import { COMMIT, haveSameServer, withoutUser } from '../../core/git/address.ts'
import type { ReadProject } from '../../read/read-project.ts'
import type { Call } from '../call.ts'
import { rows } from '../cli/deploy/lines.ts'
import { type Input, PROJECT_COMMANDS, type Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { ENDS_FOLLOWING } from '../plan/plan.ts'
import { namespaceOfNew } from '../namespace-rights.ts'
import { deploy } from '../deploy/deploy.ts'
import { deployedText, plannedText, planRead, surroundingsOf } from '../text/handlers.ts'
import { originLine } from '../status/following.ts'
import { hashEnv } from './env-hash.ts'
import { lackingPrograms } from '../status/git-programs.ts'
import { type Checkout, checkOut } from './reader.ts'
import type { Following, GitOrigin, Repository } from '../schemas/git.ts'
import { GIT_CREDENTIAL } from './secret.ts'

type GitInput = Input<'project.deploy-git'>

/** The room that the rest of a project's record needs at least, and that it may need in time. */
const OTHER_BYTES = { least: 1_024, ample: 16_384 }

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
  if (input.follow) warnings.push(...programWarnings(context, input), ...checkRoom(input))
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
  const done = await deploy(context, planned.deployment, call, {
    open: project.open,
    git: originOf(input, checkout),
    following: input.follow ? await followingOf(context, input, checkout, call) : undefined,
  })
  return deployedText(context, planned, done)
}

export function originOf({ url, ref, path }: Repository, { commit, hostKey }: Checkout): GitOrigin {
  return { url: withoutUser(url), ref, path, commit, hostKey }
}

function programWarnings(context: Context, { url }: GitInput): string[] {
  return lackingPrograms(context, url).map(
    ({ program, nodes }) =>
      `${program} is not installed on ${nodes}, and any full node may have to fetch later commits`,
  )
}

/**
 * Returns a warning if what a followed project keeps leaves little room in its record.
 * @throws {UsageError} if it leaves none
 */
function checkRoom(input: GitInput): string[] {
  const bytes = Buffer.byteLength(JSON.stringify(repositoryOf(input, input.hostKey)))
  const left = SIGNED_RECORD_BYTES_MAX - bytes
  if (left >= OTHER_BYTES.ample) return []
  const taken = `its CAs take ${bytes} of the ${SIGNED_RECORD_BYTES_MAX} bytes of its record`
  if (left >= OTHER_BYTES.least) return [`${taken}, so later commits may fail for lack of room`]
  throw new UsageError(`the project cannot follow: ${taken}`, {
    remedy: "deploy from a machine with fewer registries' CAs",
  })
}

async function fetch(context: Context, input: GitInput, call: Call): Promise<Checkout> {
  const { name, url, ref = '', credential, env, login, sharePaths, https, plainHttp } = input
  if (input.follow && COMMIT.test(ref))
    throw new UsageError('a commit never changes', { remedy: 'follow a branch or a tag' })
  if (input.follow) checkRoom(input)
  const record = await context.records.find(name, call)
  const { namespace = DEFAULT_NAMESPACE } = record ?? namespaceOfNew(input, call)
  // A caller whose roles cannot be looked up later, such as a bridge, is refused now.
  if (input.follow && call.actor) {
    const { access } = PROJECT_COMMANDS['project.deploy-git']
    using _admitted = await admitByName(context, call.actor.name, access, { name, namespace })
  }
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
  { url: given, ref, path, profiles, authorities, registryAuthorities, credential }: GitInput,
  hostKey: string | undefined,
): Repository {
  // Git sends the user only with a token. Without one, the user may itself be a token.
  const url = credential === undefined ? withoutUser(given) : given
  return { url, ref, path, profiles, authorities, registryAuthorities, hostKey }
}

function projectOf({ project, refusal = '' }: Checkout): ReadProject {
  if (project) return project
  throw new UsageError(refusal)
}

function followLine({ credential }: GitInput, { actor }: Call): string {
  const roles = actor
    ? `, with the roles that ${actor.name} has then, while this login or key lasts`
    : ''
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
  const id = randomUUID()
  const following: Following = {
    ...{ id, repository: repositoryOf(input, hostKey), seen: commit, keys: {} },
    ...(call.actor ? { setBy: call.actor.name } : { setOn: context.membership.node }),
    ...(env !== undefined && { hasEnv: true, envHash: await hashEnv(env, { id }) }),
  }
  if (credential === undefined) return following
  const record = await context.records.find(name, call)
  const previous = record && GIT_CREDENTIAL.holdersOf(record).length > 0 ? record : undefined
  const secret = Buffer.from(credential)
  return GIT_CREDENTIAL.seal(context, { name, following }, secret, { previous }).following
}
