/** Detects the kind of input that `deploy` was given, and dispatches on it. */
import { stat } from 'node:fs/promises'
import { availableParallelism } from 'node:os'
import { EXIT_OK, UsageError } from '@mycelium/component'
import { type CommandContext, readBounded } from '@mycelium/component/cli'
import { decodeYaml, parseYaml } from '@mycelium/component/yaml'
import { deployManifest } from '@mycelium/vms/cli'
import { kindOfText } from '../../../core/read/file-kind.ts'
import { type Remark, findingLine } from '../../../core/model/outline.ts'
import {
  guessedNamesOf,
  selectModel,
  type Workload,
  workloadsOf,
} from '../../../core/read/select-model.ts'
import { referenceOf } from '../../../read/find-images.ts'
import type { ReadProjectInit } from '../../../read/read-init.ts'
import { TEXT_BYTES_MAX } from '../../../read/stage.ts'
import { deployGit } from './git.ts'
import { readKubernetes } from './kubernetes.ts'
import { choiceLines, optionsOf, warningLine } from './lines.ts'
import type { DeployOptions } from './options.ts'
import { deployProcess } from './process.ts'
import { DEPLOY_SCHEMA, type Order, planAndDeploy, wishesOf } from './project.ts'
import { deployAsText } from './text.ts'
import { isModule, isModuleFile } from './module-file.ts'
import { imageIn, isArchiveName } from '../run/archive.ts'

const OF_GIT = ['ref', 'path', 'follow', 'gitKey', 'gitTokenFile', 'gitHostKey'] as const

const OF_PROJECTS = [
  'name',
  'namespace',
  'survive',
  'cpus',
  'disk',
  'backups',
  'ttl',
  'maxDelay',
  'require',
  'prefer',
  'avoid',
  'sites',
  'https',
  'public',
  'shared',
  'lanDevice',
  'share',
  'archive',
  'import',
  'login',
  'passwordFile',
  'plainHttp',
  'insecureRegistry',
  'profile',
  'envFile',
] as const

/** Runs `mycelium deploy`, and returns the exit code. */
export async function runDeploy(
  given: string | undefined,
  options: DeployOptions,
  context: CommandContext,
): Promise<number> {
  const { git: url, file } = options
  if (url === undefined) {
    const odd = givenFlagOf({ ...options, start: true }, OF_GIT)
    if (odd) throw new UsageError(`--${odd} needs --git`)
    return await deployPath(given, options, context)
  }
  if (given !== undefined || file)
    throw new UsageError('--git reads no local file', { remedy: 'name its file by --path' })
  const consent = consentOf(shouldAsk(options, context), options)
  return await deployGit({ url, ...consent }, options, context)
}

async function deployPath(
  given: string | undefined,
  options: DeployOptions,
  context: CommandContext,
): Promise<number> {
  const [path = '.', ...overrides] = [
    ...(given === undefined ? [] : [given]),
    ...(options.file ?? []),
  ]
  const found = path === '-' ? undefined : await stat(path).catch(() => undefined)
  if (await isModuleFile(path, found)) return await deployModule(path, overrides, options, context)
  if (options.listen !== undefined)
    throw new UsageError(`--listen is for the file of a WASI module, which ${path} is not`)
  if (found?.isDirectory()) return await deployCompose({ path, overrides }, options, context)
  const isImageName = given !== undefined && referenceOf(path) && !/\.(?:ya?ml|json)$/.test(path)
  if (isArchiveName(path) || (!found && isImageName))
    return await adviseOnImage(path, options, context)
  const what = given === undefined ? 'the manifest' : 'the project'
  const bytes = await readBounded({ file: path, what, bytesMax: TEXT_BYTES_MAX })
  const file = path === '-' ? 'standard input' : path
  if (isModule(bytes))
    throw new UsageError(`${file} has a WebAssembly module`, {
      remedy: 'give it as a regular file',
    })
  const text = decodeYaml(bytes)
  switch (kindOfText(text)) {
    case 'compose': {
      // A pipe can be read only once, and has no directory.
      const place =
        found?.isFile() && !path.startsWith('/dev/stdin')
          ? { path }
          : { path: '.', inline: { text, file } }
      return await deployCompose({ ...place, overrides }, options, context)
    }
    case 'manifest': {
      if (overrides.length > 0) {
        context.note(warningLine(`${file} is ignored: only the last manifest is used`))
        return await deployPath(undefined, { ...options, file: overrides }, context)
      }
      const odd = givenFlagOf(options, OF_PROJECTS)
      if (odd)
        throw new UsageError(`--${odd} is for Compose projects, and ${file} is a VM's manifest`)
      return await deployManifest({ source: file, text }, options, context)
    }
    case 'kubernetes': {
      if (!options.plan || overrides.length > 0) {
        throw new UsageError(`${file} is for Kubernetes`, {
          remedy:
            'give it to kubectl, after mycelium kubernetes ' +
            'enable; or give it alone with --plan to see the alternatives',
        })
      }
      const next = (flags: string): string =>
        `Give it to kubectl. Or write it as a Compose file, then: mycelium deploy ${flags}`
      const manifest = await readKubernetes(text, file)
      return advise({ kind: 'kubernetes', ...manifest, next }, options, context)
    }
    case undefined:
      parseYaml(file, text)
      throw new UsageError(
        `${file}: has neither services, as a Compose file, nor apiVersion and kind, as a manifest`,
      )
  }
}

/** Returns the name of a given option that is `--no-start` or has one of these keys. */
function givenFlagOf(
  options: DeployOptions,
  keys: readonly (keyof DeployOptions)[],
): string | undefined {
  const key = options.start === false ? 'noStart' : keys.find((one) => options[one] !== undefined)
  return key === 'backups'
    ? 'standbys'
    : key?.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}

function shouldAsk({ yes, file }: DeployOptions, { isLive }: CommandContext): boolean {
  return !yes && !file && isLive && process.stdin.isTTY
}

function consentOf(isAsked: boolean, { yes }: DeployOptions): Omit<Order, 'reading'> {
  return { consent: isAsked ? 'ask' : 'given', isConfirmed: isAsked || yes === true }
}

async function deployModule(
  file: string,
  overrides: readonly string[],
  options: DeployOptions,
  context: CommandContext,
): Promise<number> {
  if (overrides.length > 0)
    throw new UsageError(`${file} is a WebAssembly module, which cannot be merged with other files`)
  const keys = [...OF_PROJECTS.filter((key) => key !== 'name'), 'image', 'replace'] as const
  const odd = options.network ? givenFlagOf(options, keys) : 'no-network'
  if (odd) {
    throw new UsageError(`--${odd} is not for ${file}, which runs as a process`, {
      remedy: 'leave it out, or see mycelium process run --help',
    })
  }
  return await deployProcess({ ...options, file, isAsked: shouldAsk(options, context) }, context)
}

async function deployCompose(
  place: ReadProjectInit,
  options: DeployOptions,
  context: CommandContext,
): Promise<number> {
  if (options.image !== undefined || options.replace || !options.network) {
    throw new UsageError(
      '--replace, --image and --no-network are for the manifest of a VM: give it by -f',
    )
  }
  const reading = {
    ...place,
    profiles: options.profile,
    envFiles: options.envFile,
    environment: process.env,
  }
  const consent = consentOf(!place.inline && shouldAsk(options, context), options)
  const deploy = process.platform === 'linux' ? planAndDeploy : deployAsText
  return await deploy({ reading, ...consent }, options, context)
}

async function adviseOnImage(
  path: string,
  options: DeployOptions,
  context: CommandContext,
): Promise<number> {
  const isArchive = isArchiveName(path)
  const what = `${path} is ${isArchive ? 'an archive' : 'not a file or directory'}`
  if (!options.plan)
    throw new UsageError(what, {
      remedy: `name a Compose file, or for an image: mycelium run ${path}`,
    })
  const image = isArchive ? await imageIn(path, context) : path
  const workloads = workloadsOf({ services: { [image]: { image } } })
  const findings = [
    { file: '', severity: 'warning', message: `${what}: it is treated as an image name` },
  ] as const
  const next = (flags: string): string => `run it: mycelium run ${flags} ${path}`
  return advise({ kind: 'image', workloads, findings, next }, options, context)
}

interface Subject {
  readonly kind: 'image' | 'kubernetes'
  readonly workloads: readonly Workload[]
  readonly findings: readonly Remark[]
  readonly next: (flags: string) => string
}

function advise(
  { kind, workloads, findings, next }: Subject,
  options: DeployOptions,
  context: CommandContext,
): number {
  const selection = selectModel(workloads, { cpus: availableParallelism() })
  const { why: _, ...settings } = { ...selection, ...wishesOf(options) }
  const warnings = findings.map(findingLine)
  const flags = optionsOf(settings, kind === 'image' ? '--guest-memory' : '--memory')
  const guess = { names: options.memory ? [] : guessedNamesOf(workloads), flag: '--memory' }
  const plan = { kind, ...settings, isMemoryGuessed: guess.names.length > 0, selection }
  context.result(DEPLOY_SCHEMA, { outcome: 'planned', plan, warnings }, () => [
    ...warnings.map(warningLine),
    ...choiceLines(selection, settings, 'all', guess),
    context.typed(next(flags)),
  ])
  return EXIT_OK
}
