/** The program that the nested machine runs as root: it does what /opt/plan.json says. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { release } from 'node:os'
import { END_LINE, type Part, type Plan, type System, SYSTEMS } from '../systems.ts'
import { check } from './check.ts'
import type { Hosts } from './hosts.ts'
import { tryStart } from './start.ts'
import { describeScanCosts } from './tracking.ts'

const PAGE_TOUCHER = '/opt/page-toucher'
/** A drop-in for all services. It applies to those that start after it was written. */
const NO_USERFAULTFD = '/run/systemd/system/service.d/no-userfaultfd.conf'

const plan = JSON.parse(readFileSync('/opt/plan.json', 'utf8')) as Plan
const system: System = SYSTEMS[plan.system]

let hosts: Promise<Hosts> | undefined
/** The last parts of a plan share one network, which runs until the machine ends. */
const sharedHosts = (): Promise<Hosts> =>
  (hosts ??= import('./hosts.ts').then(({ formHosts }) => formHosts(system)))

const PARTS: Readonly<Record<Part, () => Promise<unknown>>> = {
  start: () => tryStart(system, PAGE_TOUCHER),
  avx: async () => (await import('./avx.ts')).tryAvx(),
  'free-pages': async () => (await import('./free-pages.ts')).tryFreePages(system),
  offload: async () => (await import('./offload.ts')).tryOffload(),
  notifiers: async () => (await import('./notifiers.ts')).tryNotifiers(),
  scans: () =>
    check('scans are measured', async () => {
      console.log('under KVM, where a millisecond is a million instructions of one CPU:')
      for (const line of await describeScanCosts('kvm', PAGE_TOUCHER)) console.log(line)
    }),
  drill: async () => (await import('./drill.ts')).tryDrill(system),
  uefi: async () => (await import('./own-loader.ts')).tryOwnLoader('uefi', await sharedHosts()),
  bios: async () => (await import('./own-loader.ts')).tryOwnLoader('bios', await sharedHosts()),
  takeover: async () => (await import('./takeover.ts')).tryTakeover(await sharedHosts()),
  vendors: async () => (await import('./vendors.ts')).tryVendors(),
}

/** No kernel parameter switches userfaultfd off, so systemd makes the system call fail. */
function runWithoutUserfaultfd(): void {
  rmSync('/dev/userfaultfd')
  mkdirSync('/run/systemd/system/service.d')
  writeFileSync(
    NO_USERFAULTFD,
    '[Service]\nSystemCallFilter=~userfaultfd\nSystemCallErrorNumber=ENOSYS\n',
  )
  execFileSync('systemctl', ['daemon-reload'])
  const environment = ['HOME', 'XDG_CACHE_HOME'].map((name) => `--setenv=${name}`)
  const again = [...process.argv, '--filtered']
  execFileSync('systemd-run', ['--quiet', '--pipe', ...environment, ...again], { stdio: 'inherit' })
}

// udev loads the module and sets the permissions, perhaps after this unit has started.
execFileSync('udevadm', ['wait', '--timeout=60', '/dev/kvm'])
if (system.hasUserfaultfd || process.argv.includes('--filtered')) {
  console.log(`${plan.system}: Linux ${release()}`)
  for (const part of plan.parts) await PARTS[part]()
  console.log(END_LINE)
} else runWithoutUserfaultfd()
