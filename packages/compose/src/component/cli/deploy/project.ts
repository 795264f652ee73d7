/** The flow that `deploy` and `run` share: read, plan, confirm, deploy. */
import { ConflictError, EXIT_FAILED, EXIT_OK, NotReadyError, UsageError } from '@mycelium/component'
import {
  acceptLosses,
  checkArgument,
  type CommandContext,
  confirm,
  pathsOf,
  rulesIn,
} from '@mycelium/component/cli'
import { decodeYaml } from '@mycelium/component/yaml'
import { vmName } from '@mycelium/lan'
import type { ProjectSource } from '../../../core/model/project-source.ts'
import { findingLine } from '../../../core/model/outline.ts'
import { ProjectRefusedError } from '../../../errors.ts'
import type { ReadProjectInit } from '../../../read/read-init.ts'
import { type ReadProject, readProject } from '../../../read/read-project.ts'
import { deployProject, planProject } from '../../client.ts'
import { deployedLines } from '../../status/project-lines.ts'
import { makeCopiesFolder } from './copies.ts'
import { httpsFinder, httpsWishOf } from './https.ts'
import { joinedWarnings, warningLine } from './lines.ts'
import { loginFinder, namedLogin } from './logins.ts'
import type { ProjectOptions } from './options.ts'
import { type Given, given, makePlan } from './plan.ts'
import { CERTS_DIRECTORY, findRegistrySettings } from '../../find-registries.ts'
import { shareFinder, uncheckedLines } from './shares.ts'

export const DEPLOY_SCHEMA = 'mycelium.deploy/1'

export interface Order {
  readonly reading: ReadProjectInit
  /** Whether to ask before deploying. With `if-new`, an existing project is never changed. */
  readonly consent: 'ask' | 'given' | 'if-new'
  /** The option that sets the guest's memory. @default `--memory` */
  readonly memoryFlag?: string
  /** True if the user is asked, or has said yes by an option. A script may have done neither. */
  readonly isConfirmed: boolean
}

export async function planAndDeploy(
  { reading, consent, isConfirmed, memoryFlag }: Order,
  options: ProjectOptions,
  context: CommandContext,
): Promise<number> {
  const { namespace } = options
  const project = await read(reading, options, context)
  const { source, open } = project
  const call = { paths: pathsOf(options), signal: context.signal, onProgress: context.progress }
  const wanted = { source, open, wishes: wishesOf(options), isConfirmed, namespace }
  const { found, defaults, facts, ...said } = await makePlan(project, {
    wishes: wanted.wishes,
    askNode: (defaults) => planProject({ ...wanted, defaults }, call),
    isOnlyPlan: options.plan === true,
    memoryFlag,
    origin: reading.mayGuessPorts === false ? 'run' : 'compose',
  })
  const deployment = { ...wanted, defaults }
  const { isNew, hosts = [], changes = [], lacks = uncheckedLines(source, options) } = found ?? {}
  const warnings = [...said.warnings, ...(options.plan ? lacks : [])]
  const crowded = options.plan ? [] : (found?.crowded ?? [])
  const others = warnings.filter((one) => !crowded.includes(one))
  const lines = [...said.lines, ...joinedWarnings(others).map(warningLine)]
  if (options.plan) {
    const plan = { kind: 'compose', ...facts, isNew, hosts, changes }
    const first = found ? '' : 'mycelium up, then '
    const next = `Nothing was done. To deploy, run ${first}the same command without --plan`
    context.result(DEPLOY_SCHEMA, { outcome: 'planned', plan, warnings }, () =>
      [...lines, next].map((line) => context.typed(line)),
    )
    return EXIT_OK
  }
  if (context.isForPeople) for (const line of lines) context.progress(line)
  if (lacks.length > 0) throw new NotReadyError(lacks.join('; '))
  if (consent === 'if-new' && !isNew && changes.length > 0) throw differsError(source)
  const isAsked = consent === 'ask' && (isNew || changes.length > 0)
  if (!(await acceptPlan({ isAsked, crowded }, options, context))) return EXIT_FAILED
  const done = await deployProject(deployment, call)
  const outcome = isNew ? 'created' : done.changes.length > 0 ? 'changed' : 'unchanged'
  context.result(DEPLOY_SCHEMA, { outcome, ...done, warnings }, () =>
    deployedLines(done.project, isNew === true).map((line) => context.typed(line)),
  )
  return done.project.state === 'degraded' ? EXIT_FAILED : EXIT_OK
}

/**
 * Asks at most one question. Memory that other programs use is a loss, so a terminal gets that
 * question even from a command that otherwise asks nothing.
 */
export async function acceptPlan(
  { isAsked, crowded }: { readonly isAsked: boolean; readonly crowded: readonly string[] },
  options: ProjectOptions,
  context: CommandContext,
): Promise<boolean> {
  if (crowded.length > 0) return await acceptLosses(crowded, options, context)
  if (!isAsked || (await confirm('Continue?', context))) return true
  context.print('Nothing was done.')
  return false
}

/** Returns the settings that the user gave explicitly. */
export function wishesOf({
  survive,
  memory,
  cpus,
  disk,
  backups,
  ttl,
  maxDelay,
  shared,
  ...options
}: ProjectOptions): Given {
  return given({
    survive,
    memoryMebibytes: memory,
    cpus,
    diskMebibytes: disk,
    backups,
    ttlMs: ttl,
    maxDelayMs: maxDelay,
    isShared: shared,
    lanDevice: options.lanDevice,
    rules: rulesIn(options),
  })
}

async function read(
  reading: ReadProjectInit,
  options: ProjectOptions,
  context: CommandContext,
): Promise<ReadProject> {
  const project = await readProject({
    ...reading,
    name: options.name === undefined ? undefined : checkArgument(options.name, vmName),
    archives: options.archive ?? [],
    imports: options.import,
    sharePaths: options.share,
    findShares: shareFinder(options, context),
    https: httpsWishOf(options),
    findHttps: httpsFinder(options, context),
    findLogin: loginFinder(options, context),
    findRegistries: (hosts) =>
      findRegistrySettings(hosts, options, {
        directory: CERTS_DIRECTORY,
        extraFile: process.env['NODE_EXTRA_CA_CERTS'],
        warn: (line) => context.note(warningLine(line)),
      }),
    decode: decodeYaml,
    makeFolder: makeCopiesFolder,
    onProgress: context.note,
    signal: context.signal,
  }).catch((cause: unknown) => {
    if (!(cause instanceof ProjectRefusedError)) throw cause
    const refusals = cause.findings.filter(({ severity }) => severity === 'refusal')
    for (const one of cause.findings)
      if (one.severity === 'warning') context.note(warningLine(findingLine(one)))
    if (refusals.length === 1 || !context.isForPeople)
      throw new UsageError(cause.message, { cause })
    for (const one of refusals) context.note(findingLine(one))
    throw new UsageError(`${refusals.length} errors were found, so nothing was done`, { cause })
  })
  const { registry } = namedLogin(options) ?? {}
  if (registry && !project.source.logins.some((login) => login.registry === registry)) {
    throw new UsageError(`--login: no image of the project comes from ${registry}`)
  }
  if (options.start !== false) return project
  return { ...project, source: { ...project.source, isStartDeferred: true } }
}

function differsError({ name }: ProjectSource): ConflictError {
  return new ConflictError(`there is a project ${name} already, which differs`, {
    remedy: 'give --replace, or another --name',
  })
}
