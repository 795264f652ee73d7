/**
 * Finds the settings that fail or behave differently in a single guest that moves between hosts.
 */
import { advise, type Advised, prefixed } from '@mycelium/interface/errors'
import { SERIAL_PATH } from '../../constants.ts'
import { isPortRange, OPTIONAL_LABEL, optionalEntriesOf } from '../status/client-view.ts'
import { asksForRollback } from '../status/failure-action.ts'
import { asksToStartFirst } from '../https/start-first.ts'
import { guestSettingsOf } from '../apply/kernel-settings.ts'
import { HOST_MODE_OFFER } from '../model/lan-device.ts'
import { type ComposeModel, type ComposeService, replicasOf } from '../model/project-source.ts'
import { devicesOf } from '../serial/devices.ts'
import { LAN_DRIVERS } from './lan-networks.ts'
import { ELSEWHERE } from '../model/move-paths.ts'
import { checkExternalNetwork } from '../model/networks.ts'
import { type RemarksAt, valueAt } from '../model/outline.ts'

const DEVICE = advise(
  'a device of one machine cannot move to another',
  `remove it if the service also works without it; ${ELSEWHERE}`,
)
const SERIAL = 'stays on the machine that lists it in serialDevices, and fails with that'
const SPREAD = advise('all containers of a project run together on one machine', 'remove it')
const FOREIGN = 'belongs to another project, and each project has an engine of its own'
const TOO_NEW = advise("the guest's Compose would not run it", 'move it into the entrypoint')
const DRIVER_REMEDIES = {
  volume:
    'remove driver and driver_opts, and copy the data in with mycelium cp FROM TO; ' +
    'or use a volume of type nfs or cifs',
  network: 'remove driver, driver_opts and ipam, and list the ports that the LAN needs under ports',
  secret: 'give a file instead',
  config: 'give a file instead',
}
const SWARM = 'only Swarm uses it'

/** The service keys that are refused, each with the reason. */
const REFUSED: Readonly<Record<string, Advised>> = {
  gpus: DEVICE,
  device_cgroup_rules: DEVICE,
  'deploy.resources.reservations.devices': DEVICE,
  'deploy.resources.reservations.generic_resources': DEVICE,
  'blkio_config.weight_device': DEVICE,
  'blkio_config.device_read_bps': DEVICE,
  'blkio_config.device_read_iops': DEVICE,
  'blkio_config.device_write_bps': DEVICE,
  'blkio_config.device_write_iops': DEVICE,
  'deploy.placement': SPREAD,
  external_links: advise(`it ${FOREIGN}`, 'move it into this file'),
  post_start: TOO_NEW,
  pre_stop: TOO_NEW,
  credential_spec: advise('it is for Windows', 'remove it'),
  storage_opt: advise("the guest's disk has no quotas", 'remove it, and set the size by --disk'),
  'build.ssh': advise('your SSH keys stay here', 'build it here, and give --archive'),
}
const WARNED: Readonly<Record<string, string>> = {
  privileged: "it has all rights in the project's guest, and no device of the machine",
  develop: 'files are not watched: deploy again after an edit',
  'deploy.rollback_config': SWARM,
  'deploy.endpoint_mode': SWARM,
  'deploy.labels': SWARM,
}
/** Matches devices that have no hardware behind them. */
const VIRTUAL_DEVICE = /^\/dev\/(?:net\/tun|fuse|null|zero|u?random)$/
/** Compose accepts any text here, and the engine would refuse it only during the deploy. */
const RESTART_POLICY = /^(?:|no|none|always|any|unless-stopped|on-failure(?::.*)?)$/
const LOG_DRIVERS = ['json-file', 'local', 'none', 'syslog', 'gelf', 'fluentd', 'splunk', 'awslogs']
const PLATFORMS = { x86_64: /amd64|x86.64|386/, aarch64: /arm|aarch64/ }

export function checkModel(
  model: ComposeModel,
  architecture: 'x86_64' | 'aarch64',
  at: RemarksAt,
): void {
  const containers = new Set(Object.values(model.services).map((one) => one['container_name']))
  for (const [name, service] of Object.entries(model.services)) {
    const within: RemarksAt = (path, hint) => at(['services', name, ...path], hint)
    checkKeys(service, within)
    checkUpdateConfig(service, within)
    checkSharing(service, containers, within)
    checkOptionalPorts(service, within)
    const [platform] = textsAt(service, 'platform')
    if (platform?.includes('/') && !PLATFORMS[architecture].test(platform)) {
      within(['platform']).refuse(
        advise(
          `${platform} does not run on ${architecture}`,
          'remove platform if the image ' +
            `also exists for Linux on ${architecture}; ${ELSEWHERE}`,
        ),
      )
    }
  }
  checkKernelSettings(model, at)
  for (const kind of ['volume', 'network', 'secret', 'config'] as const) {
    for (const [name, { external, driver }] of Object.entries(model[`${kind}s`] ?? {})) {
      if (external && kind === 'volume') {
        at(['volumes', name, 'external']).warn(
          `the volume ${name} is external, and a new guest has none of its data. Its services ` +
            'then stay stopped, so that you can copy the data in with mycelium cp FROM TO',
        )
      } else if (external && kind === 'network') {
        checkExternalNetwork(model, name, at)
      } else if (external) {
        at([`${kind}s`, name, 'external']).refuse(
          advise(`the ${kind} ${name} ${FOREIGN}`, 'give a file'),
        )
      } else if (!isKnownDriver(kind, driver)) {
        at([`${kind}s`, name, 'driver']).refuse(
          advise(
            `the ${kind} ${name} cannot have the driver ${driver} in a guest`,
            DRIVER_REMEDIES[kind],
          ),
        )
      }
    }
  }
}

function checkKernelSettings({ services }: ComposeModel, at: RemarksAt): void {
  const earlier = new Map<string, { readonly service: string; readonly value: string }>()
  for (const [service, definition] of Object.entries(services)) {
    for (const [name, value] of guestSettingsOf(definition)) {
      const remarks = at(['services', service, 'sysctls'], name)
      const other = earlier.get(name)
      earlier.set(name, { service, value })
      if (other === undefined) {
        remarks.warn(
          `sysctls: ${name} is set for the whole guest: all services get ${value}, even if the ` +
            "guest's default is higher",
        )
      } else if (other.value !== value) {
        remarks.refuse(
          advise(
            `sysctls: ${name} applies to the whole guest, and ${other.service} gives it another ` +
              'value',
            'give it once',
          ),
        )
      }
    }
  }
}

function isKnownDriver(kind: string, driver = 'default'): boolean {
  if (kind === 'network' && LAN_DRIVERS.includes(driver)) return true
  return ['local', 'bridge', 'default'].includes(driver)
}

function checkKeys(service: ComposeService, at: RemarksAt): void {
  const has = ([key]: readonly [string, unknown]): boolean => {
    const value = valueAt(service, key) ?? false
    return value === true || Object.keys(value).length > 0
  }
  const refuse = (key: string, why: string | Advised): void =>
    at(key.split('.')).refuse(prefixed(`${key}: `, why))
  for (const [key, why] of Object.entries(REFUSED).filter(has)) refuse(key, why)
  for (const [key, why] of Object.entries(WARNED).filter(has))
    at(key.split('.')).warn(`${key}: ${why}`)
  for (const { source } of devicesOf(service)) {
    if (source === '') at(['devices'], '').refuse(prefixed('a device has no path, and ', DEVICE))
    else if (SERIAL_PATH.test(source)) at(['devices'], source).warn(`${source} ${SERIAL}`)
    else if (!VIRTUAL_DEVICE.test(source))
      at(['devices'], source).refuse(prefixed(`${source}: `, DEVICE))
  }
  if (!textsAt(service, 'restart').every((policy) => RESTART_POLICY.test(policy)))
    refuse(
      'restart',
      advise('this is not a policy', 'write no, always, on-failure or unless-stopped'),
    )
  if (valueAt(service, 'deploy.mode') === 'global') refuse('deploy.mode', SPREAD)
  const [runtime] = textsAt(service, 'runtime')
  if (runtime && !['crun', 'runc'].includes(runtime)) {
    const remedy = `remove runtime if the image also runs as an ordinary container; ${ELSEWHERE}`
    refuse('runtime', advise(`the guest has no ${runtime}`, remedy))
  }
  const [driver] = textsAt(service, 'logging.driver')
  if (driver && !LOG_DRIVERS.includes(driver))
    refuse(
      'logging.driver',
      advise(`the guest has no ${driver}`, 'remove logging, and use mycelium logs PROJECT'),
    )
  if (replicasOf(service) > 1) {
    at('scale' in service ? ['scale'] : ['deploy', 'replicas']).warn(
      `all ${replicasOf(service)} replicas run on one machine, and move together`,
    )
  }
}

function checkUpdateConfig(service: ComposeService, at: RemarksAt): void {
  const heeded = [
    ...(asksForRollback(service) ? ['failure_action', 'monitor'] : []),
    ...(asksToStartFirst(service) ? ['order', 'monitor'] : []),
  ]
  for (const key of Object.keys(valueAt(service, 'deploy.update_config') ?? {})) {
    if (!heeded.includes(key))
      at(['deploy', 'update_config', key]).warn(`deploy.update_config.${key}: ${SWARM}`)
  }
}

function checkOptionalPorts(service: ComposeService, at: RemarksAt): void {
  for (const entry of optionalEntriesOf(service).filter((one) => !isPortRange(one))) {
    at(['labels', OPTIONAL_LABEL], OPTIONAL_LABEL).warn(
      advise(
        `${OPTIONAL_LABEL}: "${entry}" is neither a port nor a range, and is ignored`,
        'list published ports, such as "6881,7000-7010"',
      ),
    )
  }
}

function checkSharing(
  service: ComposeService,
  containers: ReadonlySet<unknown>,
  at: RemarksAt,
): void {
  for (const key of ['network_mode', 'pid', 'ipc', 'volumes_from']) {
    for (const value of textsAt(service, key)) {
      const [kind = '', name = kind] = value.split(':')
      const isNetwork =
        key === 'network_mode' && !/^(?:host|none|bridge|default|service|container)$/.test(kind)
      if (isNetwork || (kind === 'container' && !containers.has(name))) {
        at([key], name).refuse(
          advise(`${key}: ${name} ${FOREIGN}`, 'put both into one Compose file'),
        )
      }
    }
  }
  if (service['pid'] === 'host')
    at(['pid']).warn("pid: it sees the guest's processes, not the machine's")
  if (service['network_mode'] === 'host') at(['network_mode']).warn(HOST_MODE_OFFER)
  if (textsAt(service, 'extra_hosts').some((host) => host.endsWith('host-gateway'))) {
    at(['extra_hosts'], 'host-gateway').warn("host-gateway is the project's guest, not the machine")
  }
}

function textsAt(service: ComposeService, key: string): string[] {
  return [valueAt(service, key)].flat().filter((value) => typeof value === 'string')
}
