/** Installs Kubernetes, etcd and CoreDNS from conda-forge. Exits with 3 if that is not possible. */
import { spawnSync } from 'node:child_process'
import { dirname } from 'node:path'
import {
  NO_STOCK_PROGRAMS,
  STOCK_PACKAGES,
  STOCK_PROGRAMS,
} from '../../test-support/stock-programs.ts'
import { EXIT_MACHINE_LACKS } from '../../test-support/system.ts'

if (NO_STOCK_PROGRAMS !== '') {
  const from = ['--override-channels', '--channel', 'conda-forge']
  const args = ['create', '--yes', '--quiet', '--prefix', dirname(STOCK_PROGRAMS), ...from]
  const made = spawnSync('micromamba', [...args, ...Object.values(STOCK_PACKAGES)], {
    stdio: [0, 2, 2],
  })
  if (made.status !== 0) {
    const why = made.error ? 'micromamba is missing' : 'micromamba failed'
    console.error(`Kubernetes and etcd were not installed: ${why}`)
    process.exitCode = EXIT_MACHINE_LACKS
  }
}
