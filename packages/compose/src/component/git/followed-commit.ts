/** Fetches, checks and deploys the commits of a followed repository, as whoever has set that. */
import { admitByName, admitDelegated } from '@mycelium/access/component'
import { codeOf, ForbiddenError, UsageError } from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { advisedOf, messageOf, withoutRemedy } from '@mycelium/interface/errors'
import { lacksIn } from '@mycelium/vms/core'
import type { OpenContent } from '../../core/model/project-source.ts'
import { GIVEN_ENV } from '../../read/checkout.ts'
import type { Call } from '../call.ts'
import { type Input, PROJECT_COMMANDS } from '../commands.ts'
import type { Context } from '../context.ts'
import { withEngineRetries } from '../guest/engine-access.ts'
import { deployOnce } from '../deploy/deploy.ts'
import { planRead, surroundingsOf } from '../text/handlers.ts'
import type { ProjectRecord } from '../store.ts'
import type { GuardedRun } from '../updates/kinds.ts'
import { compromiseOf, FOLLOW_AGAIN } from '../status/following.ts'
import { hashEnv } from './env-hash.ts'
import { originOf } from './handlers.ts'
import { checkOut, type Fetch } from './reader.ts'
import type { Following, GitOrigin } from '../schemas/git.ts'
import { GIT_CREDENTIAL, hasCredential } from './secret.ts'

export type Followed = ProjectRecord & { readonly following: Following }

/** A commit is not deployed, and would not be at another attempt. The message is a clause. */
export class CommitStoppedError extends UsageError {}

interface Prepared extends AsyncDisposable {
  readonly deployment: Input<'project.deploy'>
  readonly open: OpenContent
  readonly git: GitOrigin
}

/**
 * Runs `work` with the present roles of whoever has set `--follow`, and aborts it if those end.
 * Rejects with `ERR_NODE_FORBIDDEN` if they do not allow a deploy.
 */
export async function asFollower<Result>(
  context: Context,
  record: Followed,
  call: Call,
  work: (call: Call) => Promise<Result>,
): Promise<Result> {
  const { id, setBy, isDelegated } = record.following
  const compromise = compromiseOf(context, record)
  if (compromise)
    throw audited(context, record, new ForbiddenError(compromise, { remedy: FOLLOW_AGAIN }))
  if (setBy === undefined) return await work(call)
  const [{ access }, target] = [PROJECT_COMMANDS['project.deploy-git'], { name: record.name }]
  // An earlier release may have begun a change, which this one finishes.
  const admitting = isDelegated
    ? admitDelegated(context, { id, name: setBy, remedy: FOLLOW_AGAIN }, access, target)
    : admitByName(context, setBy, access, target)
  using admission = await admitting.catch((error: unknown) => {
    throw audited(context, record, error)
  })
  const { actor, revoked } = admission
  return await work({ ...call, actor, signal: AbortSignal.any([call.signal, revoked]) })
}

/** Writes an error to the audit log if it is a refusal, and returns it. */
function audited(context: Context, { name, following }: Followed, error: unknown): unknown {
  if (codeOf(error) !== ForbiddenError.kind.code) return error
  const { setBy: caller } = following
  context.auditRefusal?.(caller ?? `project ${name}`, {
    event: 'project:followed',
    detail: { name, ...(caller && { caller }) },
    reason: `refused: ${withoutRemedy(advisedOf(error))}`,
  })
  return error
}

/** Returns the commit that the followed ref has now. */
export async function newestCommit(
  context: Context,
  record: Followed,
  call: Call,
): Promise<string> {
  const wanted = { ...fetchOf(context, record), shares: { known: [], paths: {} } }
  await using checkout = await checkOut(context, { ...wanted, isOnlyResolved: true }, call)
  return checkout.commit
}

/** Fetches and plans a commit. Rejects with a {@link CommitStoppedError} if a person is needed. */
export async function prepareCommit(
  context: Context,
  { record, commit }: { readonly record: Followed; readonly commit: string },
  call: Call,
): Promise<Prepared> {
  const { name, following } = record
  const env = following.hasEnv ? await givenEnvOf(context, record, call) : undefined
  const wanted = { ...fetchOf(context, record), ...(await surroundingsOf(context, name, call)) }
  await using ends = new AsyncDisposableStack()
  const checkout = ends.use(await checkOut(context, { ...wanted, env, commit }, call))
  const { project } = checkout
  if (project === undefined) throw refused()
  const planned = await planRead(context, project, { name, wishes: {} }, call).catch(
    (error: unknown) => explainPlan(audited(context, record, error)),
  )
  const lacks = planned.found ? lacksIn(planned.found) : []
  if (lacks.length > 0) throw new CommitStoppedError(lacks.map(withoutRemedy).join('; '))
  const left = await withEngineRetries(context, record, call, (engine) =>
    engine.wouldLeave(project.source, call),
  )
  if (left[0]) {
    const more = left.length > 1 ? `, and of ${left.length - 1} more` : ''
    const place = `the ${left[0].kind} ${left[0].name}${more}`
    throw new CommitStoppedError(`its services would lose the data of ${place}`)
  }
  const kept = ends.move()
  return {
    ...{ deployment: planned.deployment, open: project.open },
    git: originOf(following.repository, checkout),
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  }
}

/** The step of a guarded change. It checks the commit again, since roles and data may change. */
export async function applyCommit(
  { context, record, change }: GuardedRun,
  call: Call,
): Promise<void> {
  const { following } = record
  if (following === undefined) throw new UsageError('it no longer follows its repository')
  const followed = { ...record, following }
  const [commit = ''] = change.candidate.keys
  await asFollower(context, followed, call, async (own) => {
    await using prepared = await prepareCommit(context, { record: followed, commit }, own)
    const { deployment, open, git } = prepared
    const detail = {
      name: record.name,
      url: git.url,
      commit,
      ...(own.actor && { caller: own.actor.name }),
    }
    context.audit.append({ event: 'project:followed', detail })
    await deployOnce(context, deployment, own, { id: change.id, open, git })
  })
  await changeFollowing(context, followed, { seen: commit }, call)
}

/** Changes nothing if a deploy has set another repository meanwhile. */
export async function changeFollowing(
  { records }: Context,
  record: Followed,
  fields: Partial<Pick<Following, 'seen' | 'problem' | 'envHash'>>,
  call: Call,
): Promise<void> {
  const changed = ({ following }: ProjectRecord): Partial<ProjectRecord> =>
    following?.id === record.following.id ? { following: { ...following, ...fields } } : {}
  await records.change(record, changed, call)
}

function fetchOf(context: Context, record: Followed): Omit<Fetch, 'shares'> {
  const { name, namespace = DEFAULT_NAMESPACE, following } = record
  const credential = hasCredential(record)
    ? String(GIT_CREDENTIAL.open(context, record))
    : undefined
  return { name, namespace, repository: following.repository, credential }
}

/**
 * The guest keeps the env file with the texts of its version. Its variables count with the roles of
 * whoever has set `--follow`, which root in the guest may lack, so a changed file is refused.
 */
async function givenEnvOf(context: Context, record: Followed, call: Call): Promise<string> {
  const { files } = await withEngineRetries(context, record, call, (engine) =>
    engine.deployedFiles(call),
  )
  const file = files.find(({ path }) => path.endsWith(`/${GIVEN_ENV}`))
  if (file === undefined)
    throw new CommitStoppedError('the version that runs does not have the file of --env-file')
  const envHash = await hashEnv(file.text, record.following)
  if (record.following.envHash === undefined)
    await changeFollowing(context, record, { envHash }, call)
  else if (record.following.envHash !== envHash)
    throw new CommitStoppedError('its guest has another file than the one of --env-file')
  return file.text
}

/** The reasons may quote the Compose file, which must not enter the shared state. */
const refused = (): CommitStoppedError =>
  new CommitStoppedError('its files are refused, for reasons that a deploy with --plan shows')

function explainPlan(error: unknown): never {
  const code = codeOf(error)
  if (code === ForbiddenError.kind.code) throw new CommitStoppedError(messageOf(error))
  const isRefusal = /^ERR_(?:NODE_USAGE|COMPOSE_(?:PROJECT_REFUSED|PASSWORD_MISSING))$/
  throw isRefusal.test(code ?? '') ? refused() : error
}
