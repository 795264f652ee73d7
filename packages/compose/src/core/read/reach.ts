/** Decides how browsers reach a project, and says so if they cannot. */
import { toDo } from '@mycelium/interface/errors'
import { isForLan } from '../model/lan-ports.ts'
import { type ComposeModel, HOST_VARIABLE, type ProjectSource } from '../model/project-source.ts'
import { mapValues } from '../model/move-paths.ts'
import { entriesAt, type Outline, type RemarksAt } from '../model/outline.ts'
import { exposedPortsOf, hasOwnProxy, proxyRoutesOf } from '../model/proxy-routes.ts'
import { isDatabasePort, type WebPort } from '../model/web-ports.ts'

const HTTPS_PORTS = [443, 8_443]

/** Restores `ports: []`, which Compose drops, and by which a file keeps a service closed. */
export function withClosedServices(model: ComposeModel, outline: Outline): ComposeModel {
  const listed = new Set(entriesAt(outline, 'services.*.ports').map(({ path }) => path[1]))
  const services = mapValues(model.services, (service, name) =>
    listed.has(name) && !service.ports ? { ...service, ports: [] } : service,
  )
  return { ...model, services }
}

/**
 * Returns the web ports of a file that is not a store's template. A port is taken from `expose`
 * only if nothing is published and exactly one can be meant.
 */
export function guessWebPorts(model: ComposeModel, at: RemarksAt): WebPort[] {
  if (hasOwnProxy(model)) return []
  const routes = proxyRoutesOf(model)
  for (const { service, target, origin } of routes.filter(({ isGuarded }) => isGuarded)) {
    if (model.services[service]?.ports) continue
    at(['services', service, 'labels']).warn(
      `${origin} names port ${target}, which is not published, since the proxy may restrict ` +
        `access to it. To open it to the LAN, add ports: ["${target}:${target}"]`,
    )
  }
  if (routes.length > 0) return routes.filter(({ isGuarded }) => !isGuarded)
  if (Object.values(model.services).some(({ ports }) => ports?.length)) return []
  const candidates = frontPortsOf(model)
  return candidates.length === 1 ? candidates : []
}

/** Returns the exposed ports, without those of services that another exposed one depends on. */
function frontPortsOf(model: ComposeModel): WebPort[] {
  const exposed = exposedPortsOf(model)
  const behind = new Set(
    exposed.flatMap(({ service }) => Object.keys(model.services[service]?.depends_on ?? {})),
  )
  return exposed.filter(({ service }) => !behind.has(service))
}

/**
 * Warns if other devices cannot reach a project, or not as it expects.
 * @param syntax - whether the remedy is a line of a Compose file or an option of `run`
 */
export function reachWarnings(
  { model, ports, https }: Pick<ProjectSource, 'model' | 'ports' | 'https'>,
  syntax: 'compose' | 'run',
): string[] {
  if (https) return []
  const add = (service: string, pair: string): string =>
    syntax === 'run' ? `give -p ${pair}` : `give ${service} the line ports: ["${pair}"]`
  const services = Object.entries(model.services)
  if (ports.some(isForLan)) return httpsWarnings(model)
  const local = ports.find(({ port }) => !isDatabasePort(port)) ?? ports[0]
  if (local) {
    const own = model.services[local.service]?.ports
    const { target = local.port } = own?.find((one) => one.published === `${local.port}`) ?? {}
    const purpose = isDatabasePort(target)
      ? 'To open this database to the LAN,'
      : toDo('', '').trimEnd()
    return [
      `all ports are bound to ${local.address}, so no other device can reach the project. ` +
        `${purpose} ${add(local.service, `${local.port}:${target}`)} instead` +
        (isDatabasePort(target) ? '' : `, or for HTTPS give --https ${local.service}:${target}`),
    ]
  }
  if (services.some(([, service]) => service.ports?.length === 0)) return []
  const [known] = [...proxyRoutesOf(model), ...frontPortsOf(model)]
  const remedy = known
    ? add(known.service, `${known.target}:${known.target}`)
    : `${add(services.length === 1 ? (services[0]?.[0] ?? '') : 'a service', 'PORT:PORT')}, ` +
      'with the port that it listens on'
  return [toDo('no port is published, so nothing can reach the project', remedy)]
}

function httpsWarnings({ services }: ComposeModel): string[] {
  const all = Object.entries(services)
  const ports = all.flatMap(([, service]) => service.ports ?? [])
  if (ports.some(({ target }) => HTTPS_PORTS.includes(target))) return []
  const address = `\${${HOST_VARIABLE}}`
  return all.flatMap(
    ([service, { environment = {}, ports: [{ target } = { target: 'PORT' }] = [] }]) => {
      const settings = Object.entries(environment)
      const hasAddress = settings.some(([, value]) => value?.includes(address))
      const [name] =
        settings.find(
          ([key, value]) =>
            value?.includes(`https://${address}`) ||
            (hasAddress && value === 'https' && /PROTO|SCHEME/i.test(key)),
        ) ?? []
      if (name === undefined) return []
      return toDo(
        `${name} tells ${service} that it is reached by HTTPS, but it gets plain HTTP`,
        `give --https ${service}:${target}, or change that to http`,
      )
    },
  )
}
