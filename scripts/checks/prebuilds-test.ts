/**
 * Checks that every prebuild exists, runs on the oldest supported systems, and is packed with the
 * right mode and the required licence notices. Prints TAP. It covers the host's architecture, and
 * the other one if that was built (`check:arm64` runs earlier); otherwise it reports a skip.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { aboveFloor, isNewer, newestSymbols } from '../build/symbol-versions.ts'
import { ARCHITECTURES, PREBUILDS } from '../../test-support/published/prebuilds.ts'
import { pack, published, shortName } from '../../test-support/published/tarballs.ts'
import { root } from '../../test-support/system.ts'

/**
 * The glibc version of Debian 12. A build on a newer one binds newer symbols, which is not a bug.
 */
const GLIBC_OF_RELEASES = '2.36'

const scratch = mkdtempSync(join(tmpdir(), 'prebuilds-'))
process.once('exit', () => {
  rmSync(scratch, { recursive: true })
})

let number = 0
function check(name: string, faults: readonly string[], skip?: string): void {
  const isOk = skip !== undefined || faults.length === 0
  const directive = skip === undefined ? '' : ` # SKIP ${skip}`
  console.log(`${isOk ? 'ok' : 'not ok'} ${++number} - ${name}${directive}`)
  for (const fault of faults) console.log(`# ${fault}`)
  if (!isOk) process.exitCode = 1
}

/**
 * Packs a package, and returns a line `-rwxr-xr-x ... package/FILE` for each file in its tarball.
 */
function listTarball(name: string): readonly string[] {
  const manifests = published.filter((one) => shortName(one) === name)
  const list = execFileSync('tar', ['-tvzf', ...pack(manifests, scratch)], { encoding: 'utf8' })
  return list.trim().split('\n')
}

const {
  header: { glibcVersionRuntime },
} = process.report.getReport() as { readonly header: { readonly glibcVersionRuntime: string } }
const skip = isNewer(glibcVersionRuntime, GLIBC_OF_RELEASES)
  ? `built with glibc ${glibcVersionRuntime}; releases are built with ${GLIBC_OF_RELEASES}`
  : undefined

for (const [name, files] of Object.entries(PREBUILDS)) {
  const packed = listTarball(name)
  const hasNotices = packed.some((entry) => entry.endsWith(' package/THIRD-PARTY-NOTICES.txt'))
  check(`packages/${name} is packed with its notices`, hasNotices ? [] : ['not packed'])
  for (const arch of ARCHITECTURES) {
    const folder = `packages/${name}/prebuilds/linux-${arch}`
    if (arch !== process.arch && !existsSync(join(root, folder))) {
      check(folder, [], `not built here: npm run build:native -- ${arch}`)
      continue
    }
    for (const file of files) {
      const path = join(root, folder, file)
      const isThere = existsSync(path)
      const tooNew = isThere ? aboveFloor(newestSymbols(path)) : ['it is missing: npm run build']
      check(`${folder}/${file} loads on Debian 12`, tooNew, skip)
      const line = packed.find((entry) =>
        entry.endsWith(` package/prebuilds/linux-${arch}/${file}`),
      )
      const isProgram = !file.includes('.')
      const isRight = line !== undefined && line.startsWith('-rwx') === isProgram
      check(`${folder}/${file} is packed with its rights`, isRight ? [] : [line ?? 'not packed'])
      if (!isProgram) continue
      const notices = readFileSync(join(root, `packages/${name}/THIRD-PARTY-NOTICES.txt`), 'utf8')
      const isNamed = notices.includes(`prebuilds/*/${file}\n`)
      check(`${folder}/${file}: the licence of its C library is told`, isNamed ? [] : ['it is not'])
    }
  }
}
console.log(`1..${number}`)
