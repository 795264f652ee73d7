/** Collects the installed program of one architecture, and packs it in both forms. */
import { execFile } from 'node:child_process'
import { chmod, cp, mkdir, mkdtemp, readdir, rename, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { stageRelease } from '../../components/management/src/releases/stage.ts'
import { root, runTool } from '../../test-support/system.ts'
import { addDebianFiles, debianVersion, PROGRAM_FOLDER } from './debian.ts'
import { nodeFolderFor, type Target } from './targets.ts'

/** The cheapest level of gzip. Nearly all bytes are Node's, and xz needs minutes for those. */
const GZIP_LEVEL = 1

export interface BuildInit {
  readonly target: Target
  readonly version: string
  /** The directory for the files. It is created if it is missing. */
  readonly directory: string
}

/** Builds the Debian package and the plain archive from a built checkout. Returns their paths. */
export async function buildPackages(init: BuildInit): Promise<readonly string[]> {
  const { target, version, directory } = init
  if (target.arch !== process.arch)
    runTool(process.execPath, ['scripts/build/prebuild.ts', target.arch])
  await mkdir(directory, { recursive: true })
  const scratch = await mkdtemp(join(directory, '.package-'))
  try {
    const tree = join(scratch, 'tree')
    await stageProgram(join(tree, PROGRAM_FOLDER), init)
    await addDebianFiles(tree, init)
    // The modes must not depend on the umask of the build.
    runTool('chmod', ['-R', 'u=rwX,go=rX', tree])
    const base = `mycelium_${debianVersion(version)}_${target.name}`
    const [deb, archive] = [`${base}.deb`, `${base}.tar.gz`]
    const run = (program: string, ...args: readonly string[]): Promise<unknown> =>
      promisify(execFile)(program, args, { cwd: scratch })
    await Promise.all([
      run('dpkg-deb', '--root-owner-group', '-Zgzip', `-z${GZIP_LEVEL}`, '--build', tree, deb),
      run(
        ...['tar', '--create', `--file=${archive}`, `--use-compress-program=gzip -${GZIP_LEVEL}`],
        ...['--sort=name', '--owner=root:0', '--group=root:0'],
        ...[`--directory=${join(tree, PROGRAM_FOLDER, '..')}`, 'mycelium'],
      ),
    ])
    for (const name of [deb, archive]) await rename(join(scratch, name), join(directory, name))
    return [deb, archive].map((name) => join(directory, name))
  } finally {
    await rm(scratch, { recursive: true })
  }
}

/** Fills a directory with the files of a release, Node, and the commands in `bin/`. */
async function stageProgram(folder: string, { target, version }: BuildInit): Promise<void> {
  await stageRelease(folder, { from: join(root, 'packages/node'), version, nodes: [] })
  for (const name of await readdir(join(folder, 'prebuilds'))) {
    if (name !== `linux-${target.arch}`)
      await rm(join(folder, 'prebuilds', name), { recursive: true })
  }
  const node = nodeFolderFor(target.arch)
  await cp(join(node, 'bin/node'), join(folder, 'bin/node'))
  await cp(join(node, 'LICENSE'), join(folder, 'NODE-NOTICES.txt'))
  for (const name of ['LICENSE', 'LICENSE-APACHE']) await cp(join(root, name), join(folder, name))
  await cp(join(import.meta.dirname, 'mycelium.sh'), join(folder, 'bin/mycelium'))
  await symlink('mycelium', join(folder, 'bin/myc'))
  for (const name of ['node', 'mycelium']) await chmod(join(folder, 'bin', name), 0o755)
  // Its first line names a Node on the PATH, which the machine need not have.
  await chmod(join(folder, 'dist/bin.js'), 0o644)
}
