/**
 * Writes the engine's registry settings. They are on a memory file system, so they are written
 * before each pull and build. This uses none of the guest's own scripts, and so works with the
 * guests of earlier releases.
 *
 * The engine reads `certs.d` at each pull, and `insecure-registries` on SIGHUP, which leaves the
 * containers running (Moby 26.1: `registry/registry.go`, `daemon/reload.go`).
 */
import { setTimeout } from 'node:timers/promises'
import { GUEST_ROOT } from '../../core/apply/guest-scripts.ts'
import type { RegistrySettings } from '../../core/model/project-source.ts'
import { plainHttpHosts } from '../../core/apply/registry-settings.ts'
import { ComposeFailedError } from '../../errors.ts'
import { type EngineApi, parseAnswer } from '../api/engine-api.ts'
import { type Job, withJob } from '../api/job.ts'

/** The guest's /etc/docker is a link into the read-only system disk. It is pointed here instead. */
const WRITABLE_NAME = 'docker.local'
const WRITABLE = `${GUEST_ROOT}/etc/${WRITABLE_NAME}`
/** The guest starts its engine with these files: see `guest/compose/engine.sh` in `images`. */
const CONFIG_FILE = `${GUEST_ROOT}/run/daemon.json`
const PID_FILE = `${GUEST_ROOT}/run/dockerd.pid`

/** A reload takes milliseconds, and a few seconds under emulation on a busy machine. */
const RELOAD_POLLS_MAX = 120
const RELOAD_POLL_INTERVAL_MS = 250

interface EngineInfo {
  readonly RegistryConfig: {
    readonly IndexConfigs: Readonly<Record<string, { readonly Secure: boolean }>>
  }
}

/** Resolves when the next pull or build uses these settings. */
export async function configureRegistries(
  api: EngineApi,
  registries: readonly RegistrySettings[],
): Promise<void> {
  // A deploy that failed, or a setting that was withdrawn, may have left plain HTTP allowed.
  if (registries.length === 0 && (await allowsExactly(api, []))) return
  await withJob(api, 'configures', async (job) => {
    await writeCertificates(job, registries)
    await allowPlainHttp(job, plainHttpHosts(registries))
  })
}

async function writeCertificates(job: Job, registries: readonly RegistrySettings[]): Promise<void> {
  await job.run('rm', '-rf', `${WRITABLE}/certs.d`)
  for (const { registry, certificates = {} } of registries) {
    const directory = `${WRITABLE}/certs.d/${registry}`
    await job.run('mkdir', '-p', directory)
    for (const [name, text] of Object.entries(certificates)) {
      await job.write(`${directory}/${name}`, text)
    }
  }
  // The guest reads daemon.json through the link at shutdown, so replace the link atomically.
  await job.run('cp', '/etc/docker/daemon.json', WRITABLE)
  await job.run('ln', '-sfn', WRITABLE_NAME, `${WRITABLE}.link`)
  await job.run('mv', '-fT', `${WRITABLE}.link`, `${GUEST_ROOT}/etc/docker`)
}

async function allowPlainHttp(job: Job, hosts: readonly string[]): Promise<void> {
  if (await allowsExactly(job.api, hosts)) return
  const config = parseAnswer((await job.run('cat', CONFIG_FILE)).join('')) as object
  const text = JSON.stringify({ ...config, 'insecure-registries': hosts })
  await job.write(`${CONFIG_FILE}.next`, text)
  await job.run('mv', '-f', `${CONFIG_FILE}.next`, CONFIG_FILE)
  await job.run('kill', '-HUP', ...(await job.run('cat', PID_FILE)))
  for (let polls = 0; polls < RELOAD_POLLS_MAX; polls++) {
    if (await allowsExactly(job.api, hosts)) return
    await setTimeout(RELOAD_POLL_INTERVAL_MS)
  }
  // The engine would not start again with a file that it refuses.
  await job.write(CONFIG_FILE, JSON.stringify(config))
  throw new ComposeFailedError(
    `the engine does not accept plain HTTP for: ${hosts.join(', ') || 'no registry'}`,
  )
}

async function allowsExactly(api: EngineApi, hosts: readonly string[]): Promise<boolean> {
  const { IndexConfigs } = (await api.json<EngineInfo>('GET /info')).RegistryConfig
  const allowed = Object.keys(IndexConfigs).filter((host) => !IndexConfigs[host]?.Secure)
  return allowed.toSorted().join() === hosts.join()
}
