import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { GuestImageError, NoCompilerError } from './errors.ts'
import { exists } from './guest/cache.ts'
import type { BuildContext } from './guest/build-context.ts'
import { runTool } from './guest/tools.ts'

/**
 * The directory of guest sources. The relative path works from src/, from dist/, and from a
 * bundle's dist/ if the bundling package also ships these directories.
 */
export const SOURCES_FOLDER: string = fileURLToPath(new URL('../guest', import.meta.url))
const PREBUILDS_FOLDER = fileURLToPath(new URL('../prebuilds', import.meta.url))

/** The source files of each program, in guest/. */
const SOURCES = {
  init: ['init.c', 'clock.c', 'clock.h', 'lan.c', 'lan.h'],
  keepalive: ['keepalive.c'],
  load: ['load.c'],
  memory: ['memory.c', 'reclaim.c', 'reclaim.h', 'throttle.c', 'throttle.h'],
  serial: ['serial.c'],
  wrappers: [
    'wrappers.c',
    'firewall.c',
    'firewall.h',
    'network-hook.c',
    'network-hook.h',
    'reserve.c',
    'reserve.h',
  ],
} as const

/** Returns one of our static guest programs: the prebuilt one, or else one compiled here. */
export async function staticProgram(
  name: keyof typeof SOURCES,
  build: BuildContext,
): Promise<Uint8Array> {
  const { architecture, cache, init } = build
  const node = architecture === 'x86_64' ? 'x64' : 'arm64'
  const { prebuildsFolder = PREBUILDS_FOLDER } = init
  const shipped = join(prebuildsFolder, `linux-${node}`, `mycelium-${name}`)
  if (await exists(shipped)) return await readFile(shipped)
  const sources = SOURCES[name].map((file) => join(SOURCES_FOLDER, file))
  const compiled = await cache.getOrBuild(
    `guest-program-${architecture}-${name}-${await fingerprint(sources)}`,
    (folder) => compile({ sources, output: join(folder, name) }, build),
  )
  return await readFile(join(compiled, name))
}

async function fingerprint(files: readonly string[]): Promise<string> {
  const hash = createHash('sha256')
  for (const file of files) hash.update(await readFile(file))
  return hash.digest('hex').slice(0, 16)
}

async function compile(
  { sources, output }: { readonly sources: readonly string[]; readonly output: string },
  { names: { compiler, compilerPackage }, init }: BuildContext,
): Promise<void> {
  const [source = ''] = sources
  init.onProgress?.(`compiling ${basename(source)}`)
  const units = sources.filter((file) => file.endsWith('.c'))
  const args = ['-std=gnu17', '-O2', '-static', '-o', output, ...units]
  const result = await runTool(compiler, args, init)
  if (result.exitCode === undefined) {
    throw new NoCompilerError({ compiler, packageName: compilerPackage })
  }
  if (result.exitCode !== 0) {
    throw new GuestImageError({
      reason: `${compiler} cannot compile ${source}: ${result.complaint}`,
      fix: `sudo apt-get install ${compilerPackage}`,
    })
  }
}
