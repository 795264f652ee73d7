/**
 * Finds and stages all files that Compose will read, following `include`, `extends` and `env_file`.
 */
import { basename, dirname, join, relative, resolve } from 'node:path'
import { advise } from '@mycelium/interface/errors'
import { coolifyEntriesIn } from '../core/read/dialects/coolify.ts'
import { outsideMessage } from '../core/model/move-paths.ts'
import {
  entriesAt,
  type Outline,
  type OutlineEntry,
  partsAt,
  remarksOn,
  type Spot,
  type TextRange,
} from '../core/model/outline.ts'
import { assignmentsIn, literal } from '../core/model/variables.ts'
import { heedSignal } from './heed-signal.ts'
import { inStandardYaml, outlineYaml } from './outline-yaml.ts'
import { notPastedMessage } from './pasted.ts'
import { misnamedFileIn, overrideFilesIn, usualFilesIn } from './project-folder.ts'
import type { ReadProjectInit } from './read-init.ts'
import { withSplitMappings } from './split-mappings.ts'
import type { Stage } from './stage.ts'

const ENV_FILES = ['env_file', 'env_file.*', 'env_file.*.path', 'label_file', 'label_file.*']

const ofServices = (keys: readonly string[]): string[] => keys.map((key) => `services.*.${key}`)

/** Stages a project. Returns the Compose files to merge, and the text of the first. */
export async function stageProject(
  stage: Stage,
  init: ReadProjectInit,
  isFolder: boolean,
): Promise<{ readonly files: readonly string[]; readonly text: string }> {
  const { folder } = stage
  const { inline, overrides = [], envFiles, path } = init
  stage.envFiles =
    envFiles?.map((one) => resolve(one)) ?? dotEnvOf(stage, folder, 'give it by --env-file')
  for (const one of stage.envFiles) await stage.addEnvFile(one, '.env')
  const own =
    isFolder && !inline
      ? await findFiles(stage, init)
      : [join(folder, inline ? '.mycelium-inline.yaml' : basename(path))]
  const files = [...own, ...overrides.map((one) => resolve(one))]
  const [first = '', ...others] = files
  stage.firstFile = inline?.file ?? relative(folder, first)
  if (!isFolder && usualFilesIn(folder).includes(first)) {
    for (const left of overrideFilesIn(folder).filter((one) => !files.includes(one))) {
      remarksOn({ file: basename(left) }, stage.findings).warn(
        advise('is not read, since a file is named', 'name the directory'),
      )
    }
  }
  const text = inline?.text ?? (await stage.read(first))
  const walk = { stage, seen: new Set([first]), base: folder, envFiles: stage.envFiles }
  await stageText(walk, { path: first, file: stage.firstFile, text })
  for (const other of others) await stageFile(walk, other)
  return { files, text }
}

async function findFiles(stage: Stage, { environment = {} }: ReadProjectInit): Promise<string[]> {
  const { folder, outline, findings } = stage
  const isListed =
    environment['COMPOSE_FILE'] || new Map(assignmentsIn(outline, '.env')).get('COMPOSE_FILE')
  const firstOf = ([first, ...others]: readonly string[]): string[] => {
    if (first === undefined) return []
    for (const other of others)
      remarksOn({ file: basename(other) }, findings).warn(
        `is not read: ${basename(first)} comes first`,
      )
    return [first]
  }
  if (!isListed && usualFilesIn(folder).length === 0) {
    const misnamed = misnamedFileIn(folder)
    const remedy = misnamed
      ? `rename ${misnamed}, or give it by -f`
      : 'name a file or another directory'
    stage.refuse(
      { file: '' },
      advise(`${folder} has no compose.yaml or docker-compose.yml`, remedy),
    )
  }
  const files = isListed
    ? (await stage.evaluate('${COMPOSE_FILE}')).split(':').map((one) => resolve(folder, one))
    : [...firstOf(usualFilesIn(folder)), ...firstOf(overrideFilesIn(folder))]
  const outside = files.find((one) => stage.inside(one) === undefined)
  if (outside) stage.refuse({ file: '' }, outsideMessage(outside, 'name it by -f'))
  if (dirname(files[0] ?? '') !== folder) {
    stage.refuse(
      { file: '' },
      advise('the first file of COMPOSE_FILE is in another directory', 'name its files by -f'),
    )
  }
  return files
}

function dotEnvOf(stage: Stage, folder: string, remedy?: string): string[] {
  const path = join(folder, '.env')
  // A directory named `.env` is a Python virtual environment.
  if (!stage.has(path) || stage.has(`${path}/.`)) return []
  if (stage.inside(path) === undefined) stage.refuse({ file: '' }, outsideMessage(path, remedy))
  return [path]
}

interface Walk {
  readonly stage: Stage
  readonly seen: Set<string>
  /** The directory against which relative paths are resolved. */
  readonly base: string
  /** The env files that set the variables used in paths. */
  readonly envFiles: readonly string[]
}

/**
 * Resolves the path in an entry, and redirects the entry to its copy. Undefined if it is refused.
 */
type Follow = (entry: OutlineEntry) => Promise<string | undefined>

async function stageFile(walk: Walk, path: string, spot?: Spot): Promise<void> {
  const { stage, seen } = walk
  if (seen.has(path)) return
  seen.add(path)
  await stageText(walk, {
    path,
    file: relative(stage.folder, path),
    text: await stage.read(path, spot),
  })
}

async function stageText(
  walk: Walk,
  source: { readonly path: string; readonly file: string; readonly text: string },
): Promise<void> {
  const { stage, base } = walk
  const { path, file } = source
  const text = await inStandardYaml(source.text, stage.signal)
  const outline = await outlineYaml(text, file, stage.signal)
  await heedSignal(stage.signal)
  stage.addOutline(outline)
  const odd = outline.find(({ path, value, keyRange }) =>
    path.length === 0 ? value : path.length === 1 && !keyRange,
  )
  if (odd) stage.refuse(odd, 'a Compose file must have top-level keys, such as services')
  const edits = new Map<number, readonly [end: number, text: string]>()
  const replace = ([start, end]: TextRange, value: string): void => {
    edits.set(start, [start + text.slice(start, end).trimEnd().length, JSON.stringify(value)])
  }
  const follow: Follow = async (entry) => {
    if (entry.value === undefined || !entry.valueRange) return undefined
    // A store's dialect sets this variable only after the files have been staged.
    const written = entry.value.replace(/^\$\{APP_DATA_DIR\}/, '${APP_DATA_DIR:-.}')
    const given = await stage.evaluate(written, { envFiles: walk.envFiles })
    const named = resolve(
      base,
      given.replace(/^~(?=\/)/, () => stage.environment['HOME'] ?? ''),
    )
    const isRemote = /^(?:\w+:\/\/|git@)/.test(given)
    const isInside = !isRemote && stage.inside(named) !== undefined
    const explain = stage.pasted ? notPastedMessage : outsideMessage
    if (!isInside)
      remarksOn(entry, stage.findings).refuse(explain(isRemote ? 'this URL' : entry.value))
    replace(entry.valueRange, isInside ? literal(stage.copyOf(named)) : '/dev/null')
    return isInside ? named : undefined
  }
  const followOrEnd: Follow = async (entry) => {
    const named = await follow(entry)
    if (named === undefined && entry.value !== undefined) stage.check()
    return named
  }
  await stageEnvFiles(stage, outline, follow)
  for (const entry of entriesAt(outline, 'services.*.extends.file')) {
    const named = await followOrEnd(entry)
    if (named) await stageFile({ ...walk, base: dirname(named) }, named, entry)
  }
  await stageIncludes(walk, outline, followOrEnd)
  for (const { path, keyRange, valueRange } of coolifyEntriesIn(outline)) {
    if (keyRange) replace(keyRange, `x-${path.at(-1)}`)
    // Compose would look for variables in the content of a file.
    if (valueRange) replace(valueRange, '')
  }
  const edited = await withSplitMappings(withEdits(text, edits), { outline, signal: stage.signal })
  // Compose rejects an empty document, which a trailing `---` also starts.
  await stage.write(path, outline.length > 1 ? edited.replace(/\n---\s*$/, '\n') : 'services: {}')
}

/** Replaces ranges of a text. `edits` has the end and the new text for the start of each. */
function withEdits(
  text: string,
  edits: ReadonlyMap<number, readonly [end: number, text: string]>,
): string {
  let [edited, at] = ['', 0]
  for (const [start, [end, value]] of [...edits].sort(([one], [other]) => one - other)) {
    edited += text.slice(at, start) + value
    at = end
  }
  return edited + text.slice(at)
}

async function stageEnvFiles(stage: Stage, outline: Outline, follow: Follow): Promise<void> {
  for (const entry of entriesAt(outline, ...ofServices(ENV_FILES))) {
    // In a merge, Compose would treat the keys of a mapping as paths.
    if (entry.path.length === 4 && entry.keyRange)
      stage.refuse(entry, `${entry.path[2]} is a path, or a list of paths`)
    const named = await follow(entry)
    // Compose decides whether a missing file is an error.
    if (named && stage.has(named)) await stage.addEnvFile(named, 'env_file', entry)
  }
}

async function stageIncludes(walk: Walk, outline: Outline, follow: Follow): Promise<void> {
  const { stage } = walk
  for (const part of partsAt(outline, 'include.*')) {
    const [item] = part
    const followAll = async (...keys: readonly string[]): Promise<string[]> => {
      const paths = []
      for (const entry of entriesAt(part, ...keys)) paths.push(await follow(entry))
      return paths.filter((path) => path !== undefined)
    }
    const files = await followAll('', 'path', 'path.*')
    const [base = dirname(files[0] ?? join(walk.base, '-'))] = await followAll('project_directory')
    const named = await followAll('env_file', 'env_file.*')
    const own = named.length > 0 ? named : dotEnvOf(stage, base)
    for (const path of own) await stage.addEnvFile(path, '.env', item)
    stage.includedEnvFiles.unshift(...own)
    const envFiles = [...own, ...walk.envFiles]
    // The directory must exist in the stage, because Compose checks whether it is one.
    await stage.write(join(base, '.mycelium-folder'), '')
    for (const path of files) await stageFile({ ...walk, base, envFiles }, path, item)
  }
}
