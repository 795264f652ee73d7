/** Adds the service that ends TLS to a project's model. See ADR 94. */
import { SPLICED_PORTS } from '@mycelium/interface'
import { embed } from '@mycelium/interface/embed'
import { composeNameOf } from '../../core/apply/compose-name.ts'
import { OWN_FOLDER } from '../../core/apply/guest-scripts.ts'
import type { ComposeModel, ComposePort, ProjectSource } from '../../core/model/project-source.ts'
import { HTTP_PORT } from '../../core/model/web-ports.ts'
import {
  backendOf,
  GUEST_HOST,
  PROXY_IMAGE,
  PROXY_SERVICE,
  publisherOf,
} from '../../core/https/proxy-backends.ts'
import { proxyConfig } from '../../core/https/proxy-config.ts'
import { CONFIG_VARIABLE, KEPT_FOLDER } from '../../core/https/proxy-layout.ts'
import { HTTPS_PORT, type HttpsRoute } from '../../core/model/site.ts'

const START_SCRIPT = embed('./proxy-start.sh', import.meta.url)

/** The guest's port for the spliced connections to each port of the shared address. */
const SPLICED = [
  [HTTPS_PORT, SPLICED_PORTS.https],
  [HTTP_PORT, SPLICED_PORTS.http],
] as const

/** The label of the proxy that lists the services behind it, separated by spaces. */
export const ROUTED_LABEL = 'mycelium.routed'

function portOf(target: number, published: number): ComposePort {
  return { target, published: `${published}`, protocol: 'tcp' }
}

/** Returns the source with a model that serves its site. */
export function withProxy(source: ProjectSource): ProjectSource {
  const { https, model } = source
  if (https === undefined) return source
  return {
    ...source,
    model: https.isPassedThrough ? withSplicedPorts(model) : withHaproxy(source, https.routes),
  }
}

function withSplicedPorts(model: ComposeModel): ComposeModel {
  const services = { ...model.services }
  for (const [port, spliced] of SPLICED) {
    const own = publisherOf(model, port)
    if (own === undefined) continue
    const { ports = [], ...service } = services[own.service] ?? {}
    services[own.service] = { ...service, ports: [...ports, portOf(own.port, spliced)] }
  }
  return { ...model, services }
}

function withHaproxy(source: ProjectSource, routes: readonly HttpsRoute[]): ComposeModel {
  const { model } = source
  const joined = routes.flatMap((route) => backendOf(model, route)?.network ?? [])
  // The engine publishes no port of a container that is only on internal networks.
  const own = joined.every((key) => model.networks?.[key]?.['internal'])
    ? { [PROXY_SERVICE]: { name: `${composeNameOf(source)}_${PROXY_SERVICE}` } }
    : {}
  const kept = { source: `${OWN_FOLDER}/https`, target: KEPT_FOLDER }
  const proxy = {
    ...{ image: PROXY_IMAGE, pull_policy: 'never', restart: 'always', stop_signal: 'SIGKILL' },
    command: ['sh', '-c', START_SCRIPT.replaceAll('$', () => '$$')],
    environment: { [CONFIG_VARIABLE]: proxyConfig(model, routes) },
    labels: { [ROUTED_LABEL]: [...new Set(routes.map(({ service }) => service))].join(' ') },
    networks: Object.fromEntries([...joined, ...Object.keys(own)].map((key) => [key, null])),
    ports: [portOf(HTTPS_PORT, HTTPS_PORT), ...SPLICED.map(([port, to]) => portOf(port, to))],
    volumes: [{ type: 'bind', ...kept, bind: { create_host_path: true } }],
    extra_hosts: [`${GUEST_HOST}=host-gateway`],
    // The name of a stopped service must not be looked up on the LAN.
    dns: ['127.0.0.1'],
    ...{ read_only: true, tmpfs: ['/run'], cap_drop: ['ALL'], cap_add: ['SETUID', 'SETGID'] },
  }
  return {
    ...model,
    services: { ...model.services, [PROXY_SERVICE]: proxy },
    networks: { ...model.networks, ...own },
  }
}
