/**
 * Formats a deployment plan as data and as text. It shows names and sizes, never project values.
 */
import { memoryFor } from '@mycelium/vms/cli'
import { isElastic, linkLines } from '@mycelium/vms/core'
import { shortList } from '../../../core/short-list.ts'
import { publishedPortsOf } from '../../../core/model/lan-ports.ts'
import type { ProjectSource } from '../../../core/model/project-source.ts'
import type { GuestSettings, Selection } from '../../../core/read/select-model.ts'
import { type Survival, SURVIVAL_COSTS, SURVIVALS } from '../../../core/model/survival-costs.ts'
import { plainHttpHosts } from '../../../core/apply/registry-settings.ts'
import type { Result } from '../../commands.ts'

const OLD_PASSWORD = 'an imported database accepts only its old password, so set that in .env'
const AFTER_UPDATE = 'only what the guest needs after a finished upgrade and an update'

type Settings = GuestSettings & { readonly backups?: number | undefined }

export interface Summary {
  readonly name: string
  readonly services: readonly {
    readonly name: string
    readonly image: string | undefined
    readonly isBuilt: boolean
  }[]
  readonly ports: ProjectSource['ports']
  /** The top-level entries of the project directory that are uploaded. */
  readonly paths: readonly string[]
  readonly fileCount: number
  readonly archives: readonly string[]
  /** The host paths whose files are uploaded, unless the guest has imported them before. */
  readonly imports: readonly string[]
  readonly contentBytes: number
  readonly passwords: readonly string[]
  /** The registries whose credentials are uploaded. */
  readonly registries: readonly string[]
  readonly registriesWithCertificates: readonly string[]
  readonly registriesWithPlainHttp: readonly string[]
  readonly shares: readonly string[]
}

const LISTED_MAX = 8

export function summaryOf({
  name,
  model,
  ports,
  files,
  hostDirectories = [],
  archives,
  passwords,
  logins,
  registries = [],
  shares = [],
}: ProjectSource): Summary {
  const imported = hostDirectories.flatMap((one) => one.imported ?? [])
  const contents = [...files, ...imported].filter((file) => file.kind === 'file')
  return {
    name,
    services: Object.entries(model.services).map(([name, { image, build }]) => ({
      name,
      image,
      isBuilt: build !== undefined,
    })),
    ports,
    paths: files.map(({ path }) => path).filter((path) => path !== '.' && !path.includes('/')),
    fileCount: contents.length,
    archives: archives.map((archive) => archive.name),
    imports: hostDirectories.filter((one) => one.imported).map(({ path }) => path),
    contentBytes: [...contents, ...archives].reduce((sum, { size }) => sum + size, 0),
    passwords: passwords.map((password) => password.name),
    registries: logins.map(({ registry }) => registry),
    registriesWithCertificates: registries.flatMap((one) => (one.certificates ? one.registry : [])),
    registriesWithPlainHttp: plainHttpHosts(registries),
    shares: [...new Set(shares.map((one) => one.name))],
  }
}

/** @param changes - what a deploy changes in an existing project */
export function summaryLines(summary: Summary, changes: readonly string[] = []): string[] {
  const { services, ports, paths, archives, fileCount, contentBytes, passwords, registries } =
    summary
  const described = services.map(({ name, image, isBuilt }) => {
    const own = publishedPortsOf(ports.filter(({ service }) => service === name))
    const origin = isBuilt ? 'built in the guest' : image
    return `${name}: ${origin}${own.length > 0 ? `, on ${listed(own)}` : ''}`
  })
  const size =
    contentBytes < 1e6
      ? `${Math.ceil(contentBytes / 1e3)} kB`
      : `${Math.ceil(contentBytes / 1e6)} MB`
  const row = (label: string, names: readonly string[], rest: string): string[] =>
    rows(label, names.length > 0 ? [`${listed(names)}: ${rest}`] : [])
  return [
    ...rows('project', [summary.name]),
    ...rows('changes', changes),
    ...rows('services', described),
    ...row(
      'uploads',
      [...paths, ...summary.imports, ...archives],
      `${counted(fileCount + archives.length, 'file')}, ${size}`,
    ),
    ...row(
      'passwords',
      passwords,
      'generated once unless the project has a value, and kept in the guest',
    ),
    ...rows('', passwords.length > 0 ? [`see them: mycelium data passwords ${summary.name}`] : []),
    ...rows('', passwords.length > 0 && summary.imports.length > 0 ? [OLD_PASSWORD] : []),
    ...row('credentials', registries, 'kept in the guest'),
    ...row('TLS', summary.registriesWithCertificates, "this machine's certificates are uploaded"),
    ...row(
      'plain HTTP',
      summary.registriesWithPlainHttp,
      'anyone on the network path can read and change the traffic',
    ),
  ]
}

/**
 * Describes the guest and its failover mode.
 * @param shown - `all` adds the other modes
 * @param guess - the services for which the memory was guessed, and the option that sets it
 * @param found - the node's plan, which knows the hosts
 */
export function choiceLines(
  selection: Selection,
  settings: Settings,
  shown: 'all' | 'chosen',
  guess: { readonly names: readonly string[]; readonly flag: string },
  found?: Pick<Result<'project.plan'>, 'hosts' | 'link' | 'siteDelay' | 'lacksCeiling'>,
): string[] {
  const { survive, memoryMebibytes, cpus, diskMebibytes, backups: standbyCount } = settings
  const describe = (one: Survival): string[] => {
    const { outcome, traffic, waiting } = SURVIVAL_COSTS[one]
    const awaitsUpdate = one === survive && found?.lacksCeiling === true
    const memoryFloorMebibytes = awaitsUpdate ? undefined : settings.memoryFloorMebibytes
    const guest = { memoryMebibytes, memoryFloorMebibytes, survive: one }
    const [active, standby] = [memoryFor(guest, 'active'), memoryFor(guest, 'backup')]
    const emulated = memoryFor({ ...guest, accelerator: 'tcg' }, 'active')
    return [
      `--survive ${one}: ${outcome}`,
      isElastic(guest)
        ? `  memory:  each host reserves ${active} MiB (${emulated} without KVM), ` +
          'and later what the guest needs'
        : `  memory:  up to ${active} MiB on the active host, ${standby} MiB reserved on a standby`,
      ...(awaitsUpdate ? [`           ${AFTER_UPDATE}`] : []),
      `  traffic: ${traffic}`,
      `  latency: ${waiting}`,
    ]
  }
  const isCopied = survive === 'memory' && standbyCount !== 0
  const others = shown === 'all' ? SURVIVALS.filter((one) => one !== survive) : []
  return [
    ...rows('guest', [
      `${memoryMebibytes} MiB of memory, ${counted(cpus, 'CPU')}, ` +
        `a disk of up to ${diskMebibytes} MiB`,
      ...(guess.names.length > 0 ? [guessLine(guess.names, guess.flag)] : []),
    ]),
    ...rows(
      'on failure',
      standbyCount === 0 ? ['--standbys 0: no other machine can take over'] : describe(survive),
    ),
    ...rows('link', found && isCopied ? linkLines({ ...found, memoryMebibytes }) : []),
    ...rows('sites', found?.siteDelay ? [found.siteDelay] : []),
    ...rows(
      'or',
      others.map((one) => `--survive ${one}: ${SURVIVAL_COSTS[one].outcome}`),
    ),
    ...rows('advice', [adviceLine(selection, survive)]),
  ]
}

function guessLine(names: readonly string[], flag: string): string {
  const verb = names.length === 1 ? 'has' : 'have'
  return `the memory is a guess, since ${listed(names)} ${verb} no memory limit; ${flag} sets it`
}

/** Says whether the planned mode is the recommended one, so that nobody takes advice for a plan. */
function adviceLine({ survive, why }: Selection, planned: Survival): string {
  return survive === planned
    ? `keep --survive ${planned}: ${why}`
    : `this plan uses --survive ${planned}, but you could pass --survive ${survive}: ${why}`
}

/** Formats settings as command-line options. */
export function optionsOf(
  { survive, memoryMebibytes, cpus, diskMebibytes }: GuestSettings,
  memoryFlag: string,
): string {
  const memory = `${memoryFlag} ${memoryMebibytes}`
  return `--survive ${survive} ${memory} --cpus ${cpus} --disk ${diskMebibytes}`
}

/** Formats lines as table rows, with the label on the first. */
export function rows(label: string, lines: readonly string[]): string[] {
  return lines.map((line, at) => `${(at === 0 ? label : '').padEnd(12)}${line}`)
}

/** Joins the warnings that differ only in their line of a file: `compose.yaml:2, 3: TEXT`. */
export function joinedWarnings(warnings: readonly string[]): string[] {
  const parts = [...new Set(warnings)].map((warning) => {
    const [, file, line, text = warning] = /^(\S+):(\d+): (.*)$/.exec(warning) ?? []
    return { file, line, text }
  })
  return [...Map.groupBy(parts, ({ file, text }) => `${file} ${text}`).values()].flatMap((same) =>
    same
      .slice(0, 1)
      .map(({ file, text }) =>
        file === undefined
          ? text
          : `${file}:${listed(same.flatMap(({ line }) => line ?? []))}: ${text}`,
      ),
  )
}

export const warningLine = (warning: string): string => `warning: ${warning}`

export const counted = (count: number, noun: string): string =>
  `${count} ${noun}${count === 1 ? '' : 's'}`

const listed = (names: readonly string[]): string => shortList(names, LISTED_MAX)
