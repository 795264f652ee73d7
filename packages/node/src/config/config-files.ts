import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Paths, UsageError, writeStateFile } from '@mycelium/component'
import type { ConfigSource } from '@mycelium/component/cli'
import { decodeText } from '@mycelium/component/core'

/** The maximum number of files in `config.d`. */
const FILES_MAX = 64

/** The file in the data directory with this node's own defaults. */
const DEFAULTS_FILE = 'defaults.json'

/** True if a file name looks like that of a configuration file. */
const isLikely = (name: string): boolean =>
  /^(?:conf(?:ig(?:uration)?)?|mycelium|settings)(?:\.(?:d|json|txt))?$/i.test(name) ||
  /\.(?:ya?ml|toml|conf|cfg|ini)(?:\.txt)?$/i.test(name)
/** Matches backups left by editors and package managers, and files that users have disabled. */
const BACKUP_OR_DISABLED =
  /^[.#]|~$|\.(?:bak|old|orig|disabled|example|sample|md|dpkg-\w+|rpm\w+)$/i

/**
 * Reads `config.yaml`, then `config.d/*.yaml` in name order. Missing files are skipped.
 *
 * Rejects with `ERR_NODE_USAGE` and the path if a file cannot be read or is not valid YAML.
 */
export async function readConfigFolder(folder: string): Promise<readonly ConfigSource[]> {
  const more = join(folder, 'config.d')
  const names = await unlessMissing(more, () => readdir(more))
  const files = (names ?? []).filter((name) => name.endsWith('.yaml')).sort()
  if (files.length > FILES_MAX) {
    throw new UsageError(`${more}: has ${files.length} files, at most ${FILES_MAX} are read`)
  }
  return await readConfigFiles([
    join(folder, 'config.yaml'),
    ...files.map((name) => join(more, name)),
  ])
}

/** Reads YAML files, and skips missing ones. Rejects like {@link readConfigFolder}. */
export async function readConfigFiles(paths: readonly string[]): Promise<readonly ConfigSource[]> {
  const sources: ConfigSource[] = []
  for (const path of paths) {
    const text = await unlessMissing(path, async () => decodeText(await readFile(path)))
    if (text === undefined) continue
    const { parseYaml } = await import('@mycelium/component/yaml')
    sources.push({ name: path, values: parseYaml(path, text) })
  }
  return sources
}

/**
 * Stores defaults that apply to this node only, since several nodes may share the configuration
 * directory. Every other source of configuration overrides them.
 */
export async function writeNodeDefaults(
  { dataFolder }: Paths,
  values: Readonly<Record<string, unknown>>,
): Promise<void> {
  await writeStateFile(join(dataFolder, DEFAULTS_FILE), `${JSON.stringify(values)}\n`)
}

/** Reads the node's own defaults. Rejects with `ERR_NODE_USAGE` if the file is damaged. */
export async function readNodeDefaults({ dataFolder }: Paths): Promise<readonly ConfigSource[]> {
  const path = join(dataFolder, DEFAULTS_FILE)
  // Opening the node reports a data directory that cannot be read.
  const text = await readFile(path, 'utf8').catch(() => undefined)
  if (text === undefined) return []
  try {
    return [{ name: path, values: JSON.parse(text) }]
  } catch (cause) {
    throw new UsageError(`${path} is damaged`, { cause, remedy: 'delete it' })
  }
}

/** Returns a warning for each file that looks like configuration but is not read. */
export async function ignoredFiles({ configFolder, dataFolder }: Paths): Promise<string[]> {
  const [main, more] = [join(configFolder, 'config.yaml'), join(configFolder, 'config.d')]
  const pathsIn = async (folder: string, isMeant: (name: string) => boolean): Promise<string[]> => {
    // `readConfigFolder` reports directories that cannot be listed.
    const names = await readdir(folder).catch(() => [])
    const meant = names.filter((name) => isMeant(name) && !BACKUP_OR_DISABLED.test(name))
    return meant
      .sort()
      .slice(0, FILES_MAX)
      .map((name) => join(folder, name))
  }
  const paths = new Set([
    ...(await pathsIn(configFolder, isLikely)),
    ...(await pathsIn(more, (name) => !name.endsWith('.yaml'))),
    ...(await pathsIn(dataFolder, isLikely)),
  ])
  return [...paths]
    .filter((path) => path !== main && path !== more)
    .map((path) => `${path} is ignored: only ${main} and ${more}/*.yaml are read`)
}

async function unlessMissing<T>(path: string, read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read()
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    if (code === 'ENOENT') return undefined
    const remedy =
      code === 'ENOTDIR' ? 'set --config-dir to the directory of config.yaml' : undefined
    throw new UsageError(`${path}: ${message}`, { cause, remedy })
  }
}
