import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Paths, UsageError } from '@mycelium/component'
import { decodeText } from '@mycelium/component/core'
import type { ConfigSource } from './config.ts'

/** In `config.d`. */
const FILES_MAX = 64

/** What people call a configuration. */
const isLikely = (name: string): boolean =>
  /^(?:conf(?:ig(?:uration)?)?|mycelium|settings)(?:\.(?:d|json|txt))?$/i.test(name) ||
  /\.(?:ya?ml|toml|conf|cfg|ini)(?:\.txt)?$/i.test(name)
/** What editors and package managers leave, and what people have switched off. */
const LEFT_OVER = /^[.#]|~$|\.(?:bak|old|orig|disabled|example|sample|md|dpkg-\w+|rpm\w+)$/i

/**
 * `config.yaml`, then `config.d/*.yaml` by name. Files that are not there are no mistake.
 *
 * Rejects `ERR_NODE_USAGE` with the path of what cannot be read or is no YAML.
 */
export async function readConfigFolder(folder: string): Promise<readonly ConfigSource[]> {
  const more = join(folder, 'config.d')
  const names = await unlessMissing(more, () => readdir(more))
  const files = (names ?? []).filter((name) => name.endsWith('.yaml')).sort()
  if (files.length > FILES_MAX) {
    throw new UsageError(`${more}: has ${files.length} files, at most ${FILES_MAX} are read`)
  }
  const paths = [join(folder, 'config.yaml'), ...files.map((name) => join(more, name))]
  const sources: ConfigSource[] = []
  for (const path of paths) {
    const text = await unlessMissing(path, async () => decodeText(await readFile(path)))
    if (text === undefined) continue
    const { parseYaml } = await import('@mycelium/component/yaml')
    sources.push({ name: path, values: parseYaml(path, text) })
  }
  return sources
}

/** A line for each file that looks like configuration, and is not read. */
export async function ignoredFiles({ configFolder, dataFolder }: Paths): Promise<string[]> {
  const [main, more] = [join(configFolder, 'config.yaml'), join(configFolder, 'config.d')]
  const pathsIn = async (folder: string, isMeant: (name: string) => boolean): Promise<string[]> => {
    // What cannot be listed is told by who reads it.
    const names = await readdir(folder).catch(() => [])
    const meant = names.filter((name) => isMeant(name) && !LEFT_OVER.test(name))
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
    const how = code === 'ENOTDIR' ? '. To do: give --config-dir the folder of config.yaml' : ''
    throw new UsageError(`${path}: ${message}${how}`, { cause })
  }
}
