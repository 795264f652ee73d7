/** The subjects that every run of CI has, in their order. */
import { PACKAGE_NAMES } from '../../test-support/package-paths.ts'
import { exitCode, type Subject, tap, vitest } from './subject.ts'

export const ALWAYS: readonly Subject[] = [
  {
    name: 'quick',
    packages: PACKAGE_NAMES,
    needs: ['qemu', 'acme', 'stock-programs'],
    isAlways: true,
    reads: ['{packages,components}/*/{*.md,{test,sim,examples}/**}', 'docs/**', '*.md'],
    short: {
      covers: '`npm test`: unit tests, short searches and smoke tests',
      steps: [vitest('test')],
      isExclusive: true,
    },
    long: { covers: 'more seeds and cases', isExclusive: true },
  },
  {
    name: 'stock',
    packages: ['node', 'compose', 'lan', 'vms', 'gateway', 'fabric', 'membership', 'setup'],
    needs: ['root', 'qemu', 'registry', 'mmdebstrap'],
    isAlways: true,
    reads: ['scripts/package/**'],
    short: {
      covers: 'the tutorial from the package on stock Debian 13, with ufw and a pulled plug',
      steps: [tap('test:stock')],
    },
    long: {
      covers: 'restarts, updates and `shutdown`, also on Debian 12, and an update from a release',
      steps: [tap('test:stock'), tap('test:stock', '--release')],
    },
  },
  {
    name: 'first-command',
    packages: ['node', 'drills', 'images', 'setup'],
    needs: ['root', 'qemu'],
    isAlways: true,
    reads: ['scripts/*.sh', 'scripts/build/**'],
    short: {
      covers: "the README's first command in a clean clone",
      steps: [tap('check:first-command')],
    },
    long: {
      covers: 'that command and `npm test` on a bare Debian 12 with its own Node 18',
      needs: ['mmdebstrap'],
      steps: [exitCode('new-machine', '--tests')],
      isExclusive: true,
    },
  },
  {
    name: 'releases',
    packages: PACKAGE_NAMES,
    needs: ['root'],
    isAlways: true,
    reads: ['released/**/!(*.md)', 'scripts/release/**'],
    short: {
      covers: 'the interfaces and the stored data of every release',
      steps: [tap('check:surface'), tap('check:data')],
    },
    long: {
      covers: 'an image and a disk of the first release, from the directory in RELEASED',
      needs: ['qemu'],
      steps: [tap('check:data')],
    },
  },
]
