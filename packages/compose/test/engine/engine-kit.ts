/** Helpers that build project sources, files and image archives for the engine tests. */
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { prepareContainerArchive } from '@mycelium/images'
import { foldersAbove } from '../../src/core/apply/file-merge.ts'
import type {
  ComposeService,
  ImageArchive,
  OpenContent,
  ProjectContent,
  ProjectFile,
  ProjectSource,
} from '../../src/core/model/project-source.ts'
import type { ExecRequest, ProjectEngine } from '../../src/index.ts'

const contents = new Map<string, Buffer>()

export function contentOf(bytes: Buffer): ProjectContent {
  const sha256 = createHash('sha256').update(bytes).digest('hex')
  contents.set(sha256, bytes)
  return { sha256, size: bytes.length }
}

export const open: OpenContent = ({ sha256 }) => Readable.from(contents.get(sha256)!)

export async function busyboxArchive(): Promise<ImageArchive> {
  const { archivePath } = await prepareContainerArchive('busybox')
  return { name: 'busybox.tar', ...contentOf(await readFile(archivePath)) }
}

/** Builds project files with their directories. A text that begins with `-> ` makes a symlink. */
export function filesOf(texts: Readonly<Record<string, string>>): ProjectFile[] {
  const paths = new Set(
    Object.keys(texts).flatMap((path) => [path, ...foldersAbove(path)].reverse()),
  )
  return [...paths].map((path) => {
    const text = texts[path]
    const common = { path, uid: 1000, gid: 3_000_000, mode: text === undefined ? 0o755 : 0o644 }
    if (text === undefined) return { ...common, kind: 'folder' }
    if (text.startsWith('-> ')) return { ...common, kind: 'link', target: text.slice(3) }
    return { ...common, kind: 'file', ...contentOf(Buffer.from(text)) }
  })
}

/** Builds a project source. By default, its services sleep, have no network and stop at once. */
export function sourceOf(
  services: Readonly<Record<string, ComposeService>>,
  rest: Partial<ProjectSource> = {},
): ProjectSource {
  const usual = {
    image: 'mycelium-busybox:1',
    command: ['sleep', '1d'],
    stop_signal: 'SIGKILL',
    network_mode: 'none',
  }
  const whole = Object.entries(services).map(([name, own]) => [name, { ...usual, ...own }] as const)
  const nothing = { environment: {}, passwords: [], ports: [], files: [], archives: [], logins: [] }
  return {
    name: 'shop',
    ...nothing,
    ...rest,
    model: { ...rest.model, services: Object.fromEntries(whole) },
  }
}

export async function execute(
  engine: ProjectEngine,
  request: ExecRequest,
): Promise<{ stdout: string; stderr: string; code: number }> {
  const execution = await engine.exec(request)
  const texts = { stdout: '', stderr: '' }
  for await (const { stream, bytes } of execution.output)
    texts[stream] += Buffer.from(bytes).toString()
  return { ...texts, code: await execution.exitCode() }
}
