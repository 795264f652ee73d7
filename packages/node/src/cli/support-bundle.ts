import { arch, cpus, platform, release, totalmem } from 'node:os'
import { ask, codeOf, type Component, type SupportInit } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import { packTar, type TarFile } from '@mycelium/interface/tar'
import { BUILT_IN } from '../composition.ts'
import { compositionOf } from '../config/read-config.ts'
import { LOG_LINES_KEPT } from '../daemon/logger.ts'
import { withoutTokens } from '../redact.ts'
import { version } from '../version.ts'
import { runCommand } from './run-command.ts'

/** The number of recent audit log entries in a bundle. */
export const AUDIT_ENTRIES_MAX = 1_000

export interface BundleInit extends SupportInit {
  readonly unixMs: number
}

/** The functions that collect a bundle's files, by file name. */
type Parts = NonNullable<Component['support']>

/**
 * Collects diagnostics into a tar archive. A file that cannot be collected, for example because no
 * daemon is running, contains the error instead. The sources never hold keys, tokens or
 * passphrases, but the bundle does contain the names, ids and addresses of nodes.
 */
export async function supportBundle(init: BundleInit): Promise<Uint8Array> {
  // The bundle itself reports an invalid configuration.
  const { components } = await compositionOf(init.paths).catch(() => BUILT_IN)
  const parts = [partsOf(init), ...components.map(({ support = {} }) => support)].flatMap((some) =>
    Object.entries(some),
  )
  const files: TarFile[] = []
  for (const [name, collect] of parts) {
    init.signal?.throwIfAborted()
    const content = await collect(init).catch((error: unknown) => {
      init.signal?.throwIfAborted()
      const message = messageOf(error)
      return { error: { code: codeOf(error), message } }
    })
    const text = typeof content === 'string' ? content : `${JSON.stringify(content, null, 2)}\n`
    files.push({ name: `mycelium-support/${name}`, bytes: Buffer.from(withoutTokens(text)) })
  }
  return packTar(files, Math.floor(init.unixMs / 1_000))
}

function partsOf({ paths, unixMs, signal }: BundleInit): Parts {
  const init = { paths, ...(signal && { signal }) }
  const get = async (path: string): Promise<string> =>
    (await ask(paths.socket, { method: 'GET', path }, signal && { signal })).text
  return {
    'about.json': () => Promise.resolve(aboutThisMachine(unixMs)),
    'status.json': () => runCommand('status', {}, init),
    'config.json': () => runCommand('config.show', {}, init),
    'readyz.txt': () => get('/readyz?verbose'),
    'metrics.txt': () => get('/metrics'),
    'log.txt': async () => {
      const { lines } = await runCommand('log.show', { last: LOG_LINES_KEPT }, init)
      return lines.map((line) => `${line}\n`).join('')
    },
    'audit.json': () => runCommand('audit.show', { last: AUDIT_ENTRIES_MAX }, init),
    'audit-verify.json': () => runCommand('audit.verify', {}, init),
  }
}

function aboutThisMachine(unixMs: number): object {
  return {
    mycelium: version(),
    at: new Date(unixMs).toISOString(),
    versions: process.versions,
    machine: {
      platform: platform(),
      kernel: release(),
      architecture: arch(),
      processors: cpus().map(({ model }) => model),
      memoryBytes: totalmem(),
      isRoot: process.geteuid?.() === 0,
    },
  }
}
