/** Makes ext4 images with e2fsprogs, and describes local trees so that they can be compared. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { type FileTree, openExt4, openFileAsVolume } from '../../src/index.ts'
import { MEBIBYTE, noise } from '../backup-kit.ts'
import { newFolder } from '../folders.ts'

export const noTools: string = fs.existsSync('/usr/sbin/debugfs')
  ? ''
  : ' (skipped without e2fsprogs)'

export function run(program: string, ...args: string[]): string {
  return execFileSync(`/usr/sbin/${program}`, args, { stdio: 'pipe', encoding: 'utf8' })
}

/** Makes an image as a project's guest does, with the features that Debian 13 adds. */
export function newImage(args: readonly string[] = [], sizeBytes: number = 32 * MEBIBYTE): string {
  const image = join(newFolder(), 'disk.img')
  fs.writeFileSync(image, '')
  fs.truncateSync(image, sizeBytes)
  const features = ['-O', 'metadata_csum_seed,orphan_file']
  run('mke2fs', '-q', '-F', '-t', 'ext4', '-T', 'default', '-m', '0', ...features, ...args, image)
  return image
}

export function debugfs(image: string, ...commands: string[]): string {
  const script = join(newFolder(), 'script')
  fs.writeFileSync(script, commands.join('\n'))
  return run('debugfs', '-w', '-f', script, image)
}

export async function openImage(image: string): Promise<FileTree> {
  const volume = await openFileAsVolume(image)
  onTestFinished(async () => await volume[Symbol.asyncDispose]())
  return await openExt4(volume)
}

/** Fills a directory with each kind of file. `many` has `count` entries, and so an index. */
export function fill(folder: string, count: number): string {
  const at = (name: string): Buffer =>
    Buffer.concat([Buffer.from(`${folder}/`), Buffer.from(name, 'latin1')])
  for (const name of ['many', 'a/b/empty']) fs.mkdirSync(join(folder, name), { recursive: true })
  for (let index = 0; index < count; index++)
    fs.symlinkSync('x', at(`many/${`${index}`.padEnd(200, '-')}`))
  fs.writeFileSync(at('a/b/photo'), noise(1, 70_001), { mode: 0o640 })
  fs.writeFileSync(at('caf\xe9'), 'Latin-1')
  fs.writeFileSync(join(folder, 'größe'), '')
  fs.writeFileSync(at('two\nlines'), 'control')
  fs.linkSync(at('a/b/photo'), at('hard'))
  fs.symlinkSync('../outside', at('short'))
  for (const length of [59, 60, 900]) fs.symlinkSync('x'.repeat(length), at(`link-${length}`))
  const sparse = fs.openSync(at('sparse'), 'w')
  for (let index = 0; index < 20; index++)
    fs.writeSync(sparse, noise(index, 100), 0, 100, index * 65_536)
  fs.closeSync(sparse)
  fs.utimesSync(at('a/b'), 1e9, 1e9)
  fs.chmodSync(at('a'), 0o1750)
  return folder
}

/** Returns a line for each entry below a directory. */
export function describeTree(folder: string | Buffer, prefix = ''): string[] {
  const names = fs.readdirSync(folder, 'buffer').toSorted((a, b) => a.compare(b))
  return names.flatMap((name) => {
    const path = Buffer.concat([Buffer.from(folder), Buffer.from('/'), name])
    const stats = fs.lstatSync(path)
    const own = `${prefix}/${name.toString('latin1')}`
    const line = [own, stats.mode, stats.uid, stats.nlink, Math.floor(stats.mtimeMs / 1_000)].join()
    if (own === '/lost+found') return []
    if (stats.isDirectory()) return [line, ...describeTree(path, own)]
    const content = stats.isFile() ? hash('sha256', fs.readFileSync(path)) : fs.readlinkSync(path)
    return `${line},${content}`
  })
}

export async function extracted(tree: FileTree, path = '/'): Promise<string> {
  const destination = join(newFolder(), 'copy')
  await tree.extract(path, destination)
  return destination
}
