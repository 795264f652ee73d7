/** Builds root file systems in a local directory, and container images from them. */
import { chmod, mkdir, rm, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { CpioEntry } from '../core/cpio.ts'
import { exists } from '../guest/cache.ts'
import { type BuildContext, runOrFail } from '../guest/build-context.ts'
import { measure } from '../import/workspace.ts'

export type RootEntry = Exclude<CpioEntry, { type: 'character-device' }>

export function folderEntry(path: string, mode = 0o755): RootEntry {
  return { type: 'directory', path, mode }
}

export function textEntry(path: string, text: string): RootEntry {
  return { type: 'file', path, mode: 0o644, content: Buffer.from(text) }
}

export function linkEntry(path: string, target: string): RootEntry {
  return { type: 'symlink', path, target }
}

/** Returns the base entries of a root file system with a merged /usr. */
export function baseEntries(): RootEntry[] {
  return [
    ...['usr', 'usr/bin', 'usr/sbin', 'etc', 'root', 'run', 'srv', 'var'].map((path) =>
      folderEntry(path),
    ),
    folderEntry('tmp', 0o1777),
    ...['bin', 'sbin', 'lib', 'lib64'].map((name) => linkEntry(name, `usr/${name}`)),
    linkEntry('var/run', '../run'),
    textEntry('etc/passwd', 'root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n'),
    textEntry('etc/group', 'root:x:0:\ndocker:x:999:\nnogroup:x:65534:\n'),
  ]
}

/** The BusyBox applets that other programs run. BusyBox's own shell needs no links. */
const APPLETS = `[ ash awk base64 basename cat chmod chown cmp cp cut date dd df diff dirname du
  echo env false find free grep gzip head hostname httpd id ip kill ln ls mkdir mktemp mount mv nc
  netstat nslookup ping printf ps pwd readlink realpath rm rmdir sed seq sh sha256sum sleep sort
  stat stty sync tail tar tee test timeout top touch tr true tty umount uname vi wc wget whoami
  xargs xz yes`

export function busyboxEntries(): RootEntry[] {
  return APPLETS.split(/\s+/).map((name) => linkEntry(`usr/bin/${name}`, 'busybox'))
}

/** Writes entries under `root`. A symlink never replaces an existing file. */
export async function writeEntries(root: string, entries: readonly RootEntry[]): Promise<void> {
  for (const entry of entries) {
    const path = join(root, entry.path)
    await mkdir(entry.type === 'directory' ? path : dirname(path), { recursive: true })
    if (entry.type === 'file') await writeFile(path, entry.content)
    if (entry.type !== 'symlink') await chmod(path, entry.mode)
    else if (!(await exists(path))) await symlink(entry.target, path)
  }
}

interface Archiving {
  readonly root: string
  readonly archivePath: string
  readonly tag: string
  /** The `config` field of the image configuration. */
  readonly config: object
}

/** Writes a single-layer image in the format of `docker save`. The output is reproducible. */
export async function archiveRoot(
  { root, archivePath, tag, config }: Archiving,
  build: BuildContext,
): Promise<void> {
  const parts = `${archivePath}.parts`
  const tar = ['tar', '--sort=name', '--mtime=@0', '--owner=:0', '--group=:0', '--mode=a+rX']
  await mkdir(parts, { recursive: true })
  await runOrFail([...tar, '-C', root, '-cf', join(parts, 'layer.tar'), '.'], build)
  const { digest } = await measure(join(parts, 'layer.tar'))
  const image = {
    architecture: build.names.architecture,
    os: 'linux',
    created: new Date(0),
    config: { Env: ['PATH=/usr/sbin:/usr/bin'], ...config },
    rootfs: { type: 'layers', diff_ids: [`sha256:${digest}`] },
    history: [{ created: new Date(0) }],
  }
  const manifest = [{ Config: 'config.json', RepoTags: [tag], Layers: ['layer.tar'] }]
  await writeFile(join(parts, 'config.json'), JSON.stringify(image))
  await writeFile(join(parts, 'manifest.json'), JSON.stringify(manifest))
  const names = ['manifest.json', 'config.json', 'layer.tar']
  await runOrFail([...tar, '-C', parts, '-cf', archivePath, ...names], build)
  await rm(parts, { recursive: true })
}
