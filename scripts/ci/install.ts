/**
 * Installs what the arguments name: needs of subjects, or other names of with-node.sh. Exits with 3
 * if programs from conda-forge cannot be installed. Without root it installs nothing from Debian,
 * and names the packages.
 */
import { spawnSync } from 'node:child_process'
import { dirname } from 'node:path'
import {
  CONDA_PACKAGES,
  type CondaSet,
  missingPrograms,
  programDirectory,
} from '../../test-support/conda-programs.ts'
import { EXIT_MACHINE_LACKS, root } from '../../test-support/system.ts'

const isCondaSet = (name: string): name is CondaSet => Object.hasOwn(CONDA_PACKAGES, name)

function installFromDebian(names: readonly string[]): void {
  const option = process.getuid?.() === 0 ? '--needs' : '--wants'
  const args = ['scripts/with-node.sh', ...names.flatMap((name) => [option, name]), '--eval', '']
  const { status } = spawnSync('sh', args, { cwd: root, stdio: 'inherit' })
  if (status !== 0) process.exitCode = status ?? 1
}

function installFromConda(set: CondaSet): void {
  if (missingPrograms(set) === '') return
  const from = ['--override-channels', '--channel', 'conda-forge']
  const args = ['create', '--yes', '--quiet', '--prefix', dirname(programDirectory(set)), ...from]
  const packages = Object.values(CONDA_PACKAGES[set])
  const made = spawnSync('micromamba', [...args, ...packages], { stdio: [0, 2, 2] })
  if (made.status === 0) return
  const why = made.error ? 'micromamba is missing' : 'micromamba failed'
  console.error(`${packages.join(', ')} were not installed: ${why}`)
  process.exitCode = EXIT_MACHINE_LACKS
}

const names = process.argv.slice(2)
installFromDebian(names.filter((name) => !isCondaSet(name)))
for (const set of names.filter(isCondaSet)) installFromConda(set)
