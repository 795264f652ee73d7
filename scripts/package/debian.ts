/** The files that make a Debian package of the program (deb(5), deb-control(5)). */
import { execFileSync } from 'node:child_process'
import { globSync, lstatSync, readFileSync } from 'node:fs'
import { mkdir, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { NEEDRESTART_FILE, PACKAGE_DROP_IN } from '../../components/setup/src/core/systemd-unit.ts'
import { isNewer, newestSymbols } from '../build/symbol-versions.ts'
import type { Target } from './targets.ts'

/** The directory of the program, below the root. The scripts in `debian/` name it too. */
export const PROGRAM_FOLDER = 'usr/lib/mycelium'
/** The field must have a mail address. The project has none, which `.invalid` says (RFC 2606). */
const MAINTAINER = 'The Digital Mycelium Network authors <nobody@mycelium.invalid>'

/**
 * What a deploy needs besides QEMU and Debian's essential packages: passt for the way out of
 * guests, mkfs.ext4 for their system disk, the authorities of registries, and `ip`.
 */
const DEPENDS = ['passt', 'e2fsprogs', 'ca-certificates', 'iproute2']
/** What single features need. Each of those names its package when that is missing. */
const SUGGESTS = [
  'qemu-utils',
  'swtpm',
  'xz-utils',
  'nbd-client',
  'nftables',
  'restic',
  'curl',
  'openssl',
  'git',
  'openssh-client',
]

interface DebianInit {
  readonly target: Target
  readonly version: string
}

/** Returns Debian's form of a version, in which a tilde sorts a prerelease before its release. */
export function debianVersion(version: string): string {
  return version.replace('-', '~')
}

/** Adds all else that the package contains to a tree that has the program. */
export async function addDebianFiles(tree: string, init: DebianInit): Promise<void> {
  const put = async (path: string, content: string | Buffer, mode = 0o644): Promise<void> => {
    await mkdir(dirname(join(tree, path)), { recursive: true })
    await writeFile(join(tree, path), content, { mode })
  }
  const source = (name: string): Buffer => readFileSync(join(import.meta.dirname, 'debian', name))
  const packed = (content: string | Buffer): Buffer => gzipSync(content, { level: 9 })
  await mkdir(join(tree, 'usr/bin'))
  for (const name of ['mycelium', 'myc'])
    await symlink('../lib/mycelium/bin/mycelium', join(tree, 'usr/bin', name))
  for (const { path, text } of [NEEDRESTART_FILE, PACKAGE_DROP_IN]) await put(path, text)
  await put('usr/share/doc/mycelium/copyright', source('copyright'))
  await put('usr/share/doc/mycelium/changelog.gz', packed(changelogOf(init)))
  await put('usr/share/lintian/overrides/mycelium', source('lintian-overrides'))
  await put('usr/share/man/man1/mycelium.1.gz', packed(source('mycelium.1')))
  await symlink('mycelium.1.gz', join(tree, 'usr/share/man/man1/myc.1.gz'))

  const files = globSync('**', { cwd: tree })
    .filter((path) => lstatSync(join(tree, path)).isFile())
    .sort()
  await put('DEBIAN/md5sums', execFileSync('md5sum', files, { cwd: tree }))
  const bytes = files.reduce((sum, path) => sum + lstatSync(join(tree, path)).size, 0)
  await put('DEBIAN/control', controlOf(init, librariesOf(tree), bytes))
  await put('DEBIAN/conffiles', `${NEEDRESTART_FILE.path}\n`)
  for (const name of ['postinst', 'prerm', 'postrm'])
    await put(`DEBIAN/${name}`, source(name), 0o755)
}

/** Returns the dependencies on libraries. The prebuilds need newer ones than Node does. */
function librariesOf(tree: string): readonly string[] {
  const glibc = globSync(join(tree, PROGRAM_FOLDER, 'prebuilds/*/*'))
    .flatMap((file) => newestSymbols(file).get('GLIBC') ?? [])
    .reduce((newest, one) => (isNewer(one, newest) ? one : newest))
  const [gcc] = execFileSync('g++', ['-dumpversion'], { encoding: 'utf8' }).trim().split('.')
  return [`libc6 (>= ${glibc})`, 'libatomic1', 'libgcc-s1', `libstdc++6 (>= ${gcc})`]
}

function controlOf(
  { target, version }: DebianInit,
  libraries: readonly string[],
  bytes: number,
): string {
  // Proxmox's QEMU conflicts with Debian's, and provides its name only without a version.
  const qemu = `${target.qemu} (>= 1:7.2) | pve-qemu-kvm (>= 7.2)`
  return `Package: mycelium
Version: ${debianVersion(version)}
Architecture: ${target.name}
Maintainer: ${MAINTAINER}
Installed-Size: ${Math.ceil(bytes / 1_024)}
Depends: ${[...libraries, qemu, ...DEPENDS].join(', ')}
Suggests: ${SUGGESTS.join(', ')}
Section: admin
Priority: optional
Description: cluster manager for Compose projects and VMs that survive their host
 Mycelium runs Docker Compose projects and virtual machines on your own Linux
 machines. When a host fails, its workload resumes on another one with its
 memory, its disk and its open TCP connections.
 .
 This package contains the daemon, the command line and their own Node.js.
 It starts nothing until you run "mycelium up" or "mycelium join".
`
}

function changelogOf({ version }: DebianInit): string {
  return `mycelium (${debianVersion(version)}) unstable; urgency=medium

  * Package version ${version}. The source repository lists the changes.

 -- ${MAINTAINER}  ${new Date().toUTCString().replace('GMT', '+0000')}
`
}
