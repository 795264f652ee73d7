/** The flow that `deploy` and `run` share: read, plan, confirm, deploy. */
import { availableParallelism } from 'node:os'
import { ConflictError, EXIT_FAILED, EXIT_OK, NotReadyError, UsageError } from '@mycelium/component'
import {
  checkArgument,
  type CommandContext,
  confirm,
  pathsOf,
  rulesIn,
} from '@mycelium/component/cli'
import { decodeYaml } from '@mycelium/component/yaml'
import { vmName } from '@mycelium/vms/cli'
import { settleHostDirectories } from '../../core/host-directories.ts'
import type { ProjectSource } from '../../core/project-source.ts'
import { findingLine } from '../../core/read/outline.ts'
import { reachWarnings } from '../../core/read/reach.ts'
import {
  type GuestSettings,
  guessedNamesOf,
  memoryWarningsOf,
  selectModel,
  type Selection,
  type Workload,
  workloadsOf,
} from '../../core/read/select-model.ts'
import { lostVolumeWarnings } from '../../core/volume-changes.ts'
import { ProjectRefusedError } from '../../errors.ts'
import type { ReadProjectInit } from '../../read/read-init.ts'
import { type ReadProject, readProject } from '../../read/read-project.ts'
import { deployProject, planProject } from '../client.ts'
import type { ProjectSettings } from '../commands.ts'
import { deployedLines } from '../project-lines.ts'
import { planOnHosts } from './plan-on-hosts.ts'
import { dataLines } from './data-lines.ts'
import { makeCopiesFolder } from './deploy-copies.ts'
import { choiceLines, counted, rows, summaryLines, summaryOf, warningLine } from './deploy-lines.ts'
import { loginFinder, namedLogin } from './deploy-logins.ts'
import type { ProjectOptions } from './deploy-options.ts'
import { CERTS_DIRECTORY, findRegistrySettings } from './deploy-registries.ts'
import { shareFinder, shareLines, uncheckedLines } from './deploy-shares.ts'

export const DEPLOY_SCHEMA = 'mycelium.deploy/1'

interface Order {
  readonly reading: ReadProjectInit
  /** Whether to ask before deploying. With `if-new`, an existing project is never changed. */
  readonly consent: 'ask' | 'given' | 'if-new'
  /** The option that sets the guest's memory. @default `--memory` */
  readonly memoryFlag?: string
  /** True if the user is asked, or has said yes by an option. A script may have done neither. */
  readonly isConfirmed: boolean
}

export async function planAndDeploy(
  { reading, consent, isConfirmed, memoryFlag = '--memory' }: Order,
  options: ProjectOptions,
  context: CommandContext,
): Promise<number> {
  const { namespace } = options
  const { source, findings, open } = await read(reading, options, context)
  const [summary, workloads] = [summaryOf(source), workloadsOf(source.model)]
  const select = (memory: number | undefined): Selection =>
    selectModel(workloads, { ...summary, memory, cpus: availableParallelism() })
  const call = { paths: pathsOf(options), signal: context.signal, onProgress: context.progress }
  const wanted = { source, open, wishes: wishesOf(options), isConfirmed, namespace }
  const ask = (defaults: GuestSettings) => planProject({ ...wanted, defaults }, call)
  const hosted = await planOnHosts(select(options.memory), ask, !options.plan)
  const { defaults, found } = hosted
  const deployment = { ...wanted, defaults }
  const { isNew, hosts = [], changes = [], lacks = uncheckedLines(source, options) } = found ?? {}
  if (isNew !== false) checkNoDataIsLeft(source)
  const settings = { ...deployment.defaults, ...given(found?.settings ?? deployment.wishes) }
  // An existing project keeps its memory, so the advice must be for that size.
  const selection = isNew === false ? select(settings.memoryMebibytes) : hosted.selection
  const isSized = !options.memory && settings.memoryMebibytes === selection.memoryMebibytes
  const guess = { names: isSized ? guessedNamesOf(workloads) : [], flag: memoryFlag }
  const isOutgrown =
    !options.memory && changes.length > 0 && selection.memoryMebibytes > settings.memoryMebibytes
  const warnings = [
    ...findings.map(findingLine),
    ...reachWarnings(source, reading.mayGuessPorts === false ? 'run' : 'compose'),
    ...checkSize(workloads, settings),
    ...(settings.survive === 'restart' ? lostVolumeWarnings(source.model) : []),
    ...(found?.warnings ?? []),
    ...(isOutgrown
      ? [`its guest keeps its size; a new one would get ${selection.memoryMebibytes} MiB`]
      : []),
    ...(found?.noWayOut ? [found.noWayOut] : []),
    ...(options.plan ? lacks : []),
  ]
  const lines = [
    ...summaryLines(summary),
    ...dataLines(source, isNew !== false),
    ...shareLines(source, settings.survive),
    ...choiceLines(selection, settings, options.plan ? 'all' : 'chosen', guess),
    ...rows('changes', isNew === false && changes.length === 0 ? ['none'] : changes),
    ...warnings.map(warningLine),
  ]
  if (options.plan) {
    const choice = { ...settings, isMemoryGuessed: guess.names.length > 0, selection }
    const plan = { kind: 'compose', ...summary, ...choice, isNew, hosts, changes }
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
  if (isAsked && !(await confirm('Continue?', context))) {
    context.print('Nothing was done.')
    return EXIT_FAILED
  }
  const done = await deployProject(deployment, call)
  const outcome = isNew ? 'created' : done.changes.length > 0 ? 'changed' : 'unchanged'
  context.result(DEPLOY_SCHEMA, { outcome, ...done, warnings }, () =>
    deployedLines(done.project, isNew === true).map((line) => context.typed(line)),
  )
  return done.project.state === 'degraded' ? EXIT_FAILED : EXIT_OK
}

type Given = { [Key in keyof ProjectSettings]?: NonNullable<ProjectSettings[Key]> }

/** Returns the settings that the user gave explicitly. */
export function wishesOf({
  survive,
  memory,
  cpus,
  disk,
  backups,
  ttl,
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
    isShared: shared,
    rules: rulesIn(options),
  })
}

function given(settings: ProjectSettings): Given {
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined))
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
  return new ConflictError(
    `there is a project ${name} already, which differs. To do: give --replace, or another --name`,
  )
}

/** Refuses before a guest is created. For an existing one, only its engine knows what it has. */
function checkNoDataIsLeft({ hostDirectories = [] }: ProjectSource): void {
  settleHostDirectories(hostDirectories, [])
}

/** Checks the workloads against the guest's size, and returns warnings. */
function checkSize(
  workloads: readonly Workload[],
  { cpus, memoryMebibytes }: GuestSettings,
): string[] {
  return workloads.flatMap((wanted) => {
    const { name } = wanted
    // The engine would refuse to create this container.
    if (wanted.cpus > cpus) {
      throw new UsageError(
        `${name} wants more than the guest's ${counted(cpus, 'CPU')}. ` +
          `To do: give --cpus ${Math.ceil(wanted.cpus)}`,
      )
    }
    return memoryWarningsOf(wanted, memoryMebibytes)
  })
}
