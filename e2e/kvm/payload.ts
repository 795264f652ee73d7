/** The disk that the nested machine mounts at /opt: Node, the built product and the test. */
import { copyFileSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { build } from 'rolldown'
import type { GuestFiles } from '../../packages/endophyte/src/index.ts'
import {
  compilePageReporter,
  writeMappedDisk,
} from '../../packages/endophyte/test/page-reporter.ts'
import {
  openImageStore,
  prepareFirmware,
  prepareGuestImage,
} from '../../packages/images/src/index.ts'
import { makeCountingSystem } from '../../test-support/counting-system.ts'
import { withPrograms } from '../../test-support/embed-programs.ts'
import { root, runTool } from '../../test-support/system.ts'
import { writeAvxGuest } from '../apps/avx/avx-guest.ts'
import type { Plan } from './systems.ts'

const PROGRAMS = join(import.meta.dirname, 'programs')
/** The files of an installed `@mycelium/node`. */
const PRODUCT = [
  'package.json',
  'dist/bin.js',
  'dist/cli.js',
  'prebuilds',
  'guest',
  'guard',
  'shim',
]

/** Makes the disk in `directory`, and returns its path. */
export async function makePayload(plan: Plan, directory: string): Promise<string> {
  const files = join(directory, 'payload')
  mkdirSync(files)
  copyFileSync(process.execPath, join(files, 'node'))
  for (const name of PRODUCT) {
    cpSync(join(root, 'packages/node', name), join(files, 'mycelium', name), { recursive: true })
  }
  writeFileSync(join(files, 'plan.json'), JSON.stringify(plan))
  copyToCache(await prepareGuestImage(), files)
  await bundleTest('inside/main.ts', files)
  compileStatic('qemu-without-vme.c', join(files, 'qemu-without-vme'))
  assemblePageToucher(files)
  await compilePageReporter(files)
  writeMappedDisk(join(files, 'mapped-disk'))
  makeDisk('block-server', directory)
  if (plan.parts.includes('avx')) await writeAvxGuest(join(files, 'avx-user'))
  if (plan.parts.includes('vendors')) makeDisk('cpu-reporter', directory)
  if (plan.parts.includes('notifiers')) await makeGuest('disk-reader', directory)
  for (const firmware of plan.parts.filter((part) => part === 'bios' || part === 'uefi')) {
    makeCountingSystem(files, firmware)
    copyToCache(await prepareFirmware(firmware), files)
  }
  const disk = join(directory, 'payload.disk')
  runTool('mkfs.ext4', ['-q', '-d', files, disk, '1G'])
  return disk
}

/** Makes the kernel `page-toucher` in `directory`, and returns its path. */
export function assemblePageToucher(directory: string): string {
  const kernel = join(directory, 'page-toucher')
  runTool('as', ['-o', kernel, join(PROGRAMS, 'page-toucher.s')])
  runTool('objcopy', ['-O', 'binary', '-j', '.text', kernel])
  return kernel
}

/** The machine has no network, so it gets the files that guests boot from this host. */
export function copyToCache(guest: GuestFiles, files: string, ...others: readonly string[]): void {
  for (const entry of [guest.kernelPath, guest.initrdPath, ...others].map(dirname)) {
    const target = join(files, 'cache/mycelium', basename(entry))
    cpSync(entry, target, { recursive: true, verbatimSymlinks: true })
  }
}

/** Bundles the test beside the product's bundle, where it finds the same addons, guard and shim. */
export async function bundleTest(entry: string, files: string): Promise<void> {
  const dir = join(files, 'mycelium/dist')
  await build({
    input: join(import.meta.dirname, entry),
    platform: 'node',
    plugins: [withPrograms],
    resolve: { conditionNames: ['@mycelium/source', 'node', 'default'] },
    logLevel: 'silent',
    output: { dir, entryFileNames: 'kvm-test.js', chunkFileNames: 'kvm-[hash].js' },
  })
}

function compileStatic(source: string, output: string): void {
  runTool('gcc', ['-O2', '-Wall', '-Werror', '-static', '-s', join(PROGRAMS, source), '-o', output])
}

/** Adds the disk PROGRAM.raw to the payload, whose init is that program. Returns its path. */
function makeDisk(program: string, directory: string): string {
  const [files, disk] = [join(directory, program), join(directory, `payload/${program}.raw`)]
  mkdirSync(join(files, 'sbin'), { recursive: true })
  compileStatic(`${program}.c`, join(files, 'sbin/init'))
  runTool('mkfs.ext4', ['-q', '-b', '4096', '-d', files, disk, '32M'])
  return disk
}

/** Adds that disk, and the kernel, initrd and arguments with which it boots without a daemon. */
async function makeGuest(program: string, directory: string): Promise<void> {
  await using store = await openImageStore({ folder: join(directory, 'images') })
  await store.importImage(program, { format: 'raw', diskPath: makeDisk(program, directory) })
  const { kernelPath, initrdPath, kernelArguments } = await store.openImage(program)
  const base = join(directory, 'payload', program)
  writeFileSync(`${base}.kernel`, readFileSync(kernelPath))
  writeFileSync(`${base}.initrd`, readFileSync(initrdPath))
  writeFileSync(`${base}.arguments`, kernelArguments)
}
