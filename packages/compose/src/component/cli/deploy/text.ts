/** Deploys from a system that cannot run Compose for Linux, by sending the text to the node. */
import { readdir, stat } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { EXIT_FAILED, EXIT_OK, NotReadyError, UsageError } from '@mycelium/component'
import { type CommandContext, pathsOf, readBounded } from '@mycelium/component/cli'
import { decodeYaml } from '@mycelium/component/yaml'
import { entriesAt } from '../../../core/model/outline.ts'
import { projectNameOf } from '../../../core/model/project-name.ts'
import { inStandardYaml, outlineYaml } from '../../../read/outline-yaml.ts'
import { usualFilesIn } from '../../../read/project-folder.ts'
import type { ReadProjectInit } from '../../../read/read-init.ts'
import { TEXT_BYTES_MAX } from '../../../read/stage.ts'
import { callProject } from '../../client.ts'
import type { Result } from '../../commands.ts'
import { httpsWishOf } from './https.ts'
import { warningLine } from './lines.ts'
import type { ProjectOptions } from './options.ts'
import { acceptPlan, DEPLOY_SCHEMA, type Order, wishesOf } from './project.ts'

/** Matches the entries of a directory that no service is expected to need. */
const IGNORED = /^(?:\.env(?:\.\w+)?|\.git\w*|\.DS_Store|desktop\.ini|(?:README|LICENSE).*)$/

interface Texts {
  readonly compose: string
  readonly env: string | undefined
}

export async function deployAsText(
  order: Order,
  options: ProjectOptions,
  context: CommandContext,
): Promise<number> {
  checkOptions(order, options)
  const { folder, ...texts } = await readTexts(order.reading)
  const { name = await nameOf(texts, folder), namespace, insecureRegistry = [] } = options
  const wishes = wishesOf(options)
  const input = {
    ...texts,
    name,
    namespace,
    wishes,
    https: httpsWishOf(options),
    plainHttp: [...insecureRegistry],
  }
  const call = { paths: pathsOf(options), signal: context.signal, onProgress: context.progress }
  const plan = { ...(await callProject('project.plan-text', input, call)), facts: { name } }
  const deploy = () => callProject('project.deploy-text', input, call)
  return await confirmAndDeploy({ ...order, plan, deploy }, options, context)
}

interface NodeOrder extends Omit<Order, 'reading'> {
  readonly plan: Result<'project.plan-text'> & { readonly facts: { readonly name: string } }
  readonly deploy: () => Promise<Result<'project.deploy-text'>>
}

/** Shows the plan of a project that the node has read, and deploys it if the user agrees. */
export async function confirmAndDeploy(
  order: NodeOrder,
  options: ProjectOptions,
  context: CommandContext,
): Promise<number> {
  const { isNew, lacks, facts, ...said } = order.plan
  const warnings = [...said.warnings, ...(options.plan ? lacks : [])]
  const crowded = options.plan ? [] : (said.crowded ?? [])
  const others = warnings.filter((one) => !crowded.includes(one))
  const shown = [...said.lines, ...others.map(warningLine)]
  const typed = (lines: readonly string[]) => () => lines.map((line) => context.typed(line))
  if (options.plan) {
    const plan = { kind: 'compose', ...facts, isNew, lines: said.lines }
    context.result(DEPLOY_SCHEMA, { outcome: 'planned', plan, warnings }, typed(shown))
    return EXIT_OK
  }
  if (context.isForPeople) for (const line of shown) context.progress(line)
  if (lacks.length > 0) throw new NotReadyError(lacks.join('; '))
  // The node takes every text as confirmed.
  if (!isNew && options.survive === 'restart' && !order.isConfirmed)
    throw new UsageError(`--survive restart may lose data of ${facts.name}`, {
      remedy: 'give --yes',
    })
  const isAsked = order.consent === 'ask'
  if (!(await acceptPlan({ isAsked, crowded }, options, context))) return EXIT_FAILED
  const { lines, ...done } = await order.deploy()
  const outcome = isNew ? 'created' : done.changes.length > 0 ? 'changed' : 'unchanged'
  context.result(DEPLOY_SCHEMA, { outcome, ...done, warnings }, typed(lines))
  return done.project.state === 'degraded' ? EXIT_FAILED : EXIT_OK
}

function checkOptions({ reading }: Order, options: ProjectOptions): void {
  if (options.plainHttp)
    throw new UsageError('--plain-http needs Linux', { remedy: 'give --insecure-registry HOST' })
  const [flag] =
    Object.entries({
      'a second Compose file': reading.overrides?.length,
      '--profile': reading.profiles,
      '--env-file': reading.envFiles,
      '--archive': options.archive,
      '--import': options.import,
      '--share': options.share,
      '--login': options.login ?? options.passwordFile,
      '--no-plain-http': options.plainHttp === false,
      '--no-start': options.start === false,
    }).find(([, isGiven]) => isGiven) ?? []
  if (flag)
    throw new UsageError(`${flag} needs Linux`, { remedy: 'leave it out, or deploy from Linux' })
}

/** Refuses a directory with other files, since a mount of them would start empty. */
async function readTexts({ path, inline }: ReadProjectInit): Promise<Texts & { folder: string }> {
  const isFolder = (await stat(path)).isDirectory()
  const folder = resolve(isFolder ? path : dirname(path))
  const [file = join(folder, 'compose.yaml')] = isFolder ? usualFilesIn(folder) : [path]
  const read = async (file: string): Promise<string> =>
    decodeYaml(await readBounded({ file, what: 'the project', bytesMax: TEXT_BYTES_MAX }))
  const compose = inline?.text ?? (await read(file))
  const names = await readdir(folder)
  const other = names.find((one) => one !== basename(file) && !IGNORED.test(one))
  if (other !== undefined) {
    throw new UsageError(
      `${folder} also has ${other}, but this system sends only a Compose file and its .env`,
      { remedy: 'give them a directory of their own, or deploy from Linux' },
    )
  }
  const env = names.includes('.env') ? await read(join(folder, '.env')) : undefined
  return { folder, compose, env }
}

/** Returns the name that Compose would choose. */
async function nameOf({ compose, env = '' }: Texts, folder: string): Promise<string> {
  const outline = await outlineYaml(await inStandardYaml(compose, undefined), 'compose.yaml')
  const name = entriesAt(outline, 'name').at(-1)?.value ?? basename(folder)
  const variable = 'COMPOSE_PROJECT_NAME'
  if (name.includes('$') || env.includes(variable) || process.env[variable])
    throw new UsageError("the project's name comes from a variable", { remedy: 'give --name' })
  return projectNameOf(name.replaceAll(/[^\w-]/g, '').replace(/^[_-]+/, ''))
}
