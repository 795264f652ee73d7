/** Does once what the Compose guest would otherwise do at each boot (ADR 193). */
import { copyFile, mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { hostArchitecture } from '../architecture.ts'
import { inLoadOrder, moduleName, withoutSignature } from '../core/boot-modules.ts'
import { KERNEL_MODULES } from '../core/debian.ts'
import { type BuildContext, nameOfContent, runOrFail } from '../guest/build-context.ts'
import { keptCommand } from '../guest/keep-programs.ts'
import { runTool } from '../guest/tools.ts'

/**
 * The modules by the step that loads them. Process 1 loads `init`, and guest/compose the others.
 * The disk's driver comes late, because it reads the data disk. Any other module loads on demand.
 */
const MODULES = {
  init: KERNEL_MODULES.filter((name) => name !== 'virtio_blk'),
  nvdimm: ['nd_pmem', 'nfit'],
  button: ['button', 'evdev'],
  engine: [
    ...['overlay', 'br_netfilter', 'veth', 'xfrm_user', 'nf_conntrack_netlink'],
    ...['nft_compat', 'nft_chain_nat', 'xt_addrtype', 'xt_conntrack', 'xt_MASQUERADE', 'xt_nat'],
    'xt_tcpudp',
    // The kernel loads their tables on demand, but not these two. Few containers may load modules.
    ...['ip_tables', 'ip6_tables'],
  ],
  disks: ['virtio_blk', 'quota_v2'],
}

/** Returns a directory with files for the guest's /etc/guest: `modules` and `runc-features`. */
export async function prepareBootFiles(system: string, build: BuildContext): Promise<string> {
  const tree = join(system, 'tree')
  const hash = nameOfContent(JSON.stringify([basename(system), MODULES]))
  return await build.cache.getOrBuild(
    `compose-boot-${build.architecture}-${hash}`,
    async (empty) => {
      await unpackModules({ tree, folder: join(empty, 'modules') }, build)
      if (build.architecture !== hostArchitecture()) return
      // They depend only on how runc was built. A guest without the file asks runc itself.
      const [program, ...args] = await keptCommand({ kept: tree, path: 'usr/sbin/runc' }, build)
      const { exitCode, output } = await runTool(program, [...args, 'features'], build.init)
      if (exitCode === 0) await writeFile(join(empty, 'runc-features'), output)
    },
  )
}

/**
 * Fills a directory for each step with modules, whose names give their order. They lack compression
 * and signatures, whose checks take an emulator longer than the loading.
 */
async function unpackModules(
  { tree, folder }: Readonly<Record<'tree' | 'folder', string>>,
  build: BuildContext,
): Promise<void> {
  const [version = ''] = await readdir(join(tree, 'usr/lib/modules'))
  const source = join(tree, 'usr/lib/modules', version)
  const dependencies = await readFile(join(source, 'modules.dep'), 'utf8')
  // Use the guest's own BusyBox if it can run here, since this machine may not have xz.
  const busybox = build.architecture === hostArchitecture() ? [join(tree, 'usr/bin/busybox')] : []
  const first = inLoadOrder(dependencies, MODULES.init)
  for (const [step, names] of Object.entries(MODULES)) {
    const paths = inLoadOrder(dependencies, names).filter(
      (path) => step === 'init' || !first.includes(path),
    )
    for (const [index, path] of paths.entries()) {
      const file = join(folder, step, `${`${index}`.padStart(2, '0')}-${moduleName(path)}.ko`)
      await mkdir(join(folder, step), { recursive: true })
      await copyFile(join(source, path), `${file}.xz`)
      await runOrFail([...busybox, 'unxz', `${file}.xz`], build)
      await writeFile(file, withoutSignature(await readFile(file)))
    }
  }
}
