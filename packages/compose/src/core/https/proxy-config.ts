/** Writes the configuration of HAProxy 3.0 for a project's routes. */
import { type ComposeModel, replicasOf } from '../model/project-source.ts'
import { backendOf } from './proxy-backends.ts'
import { ADMIN_PORT, CERTIFICATE_KINDS, PINS, servedFile } from './proxy-layout.ts'
import type { HttpsRoute } from '../model/site.ts'

const CONNECTIONS_MAX = 8_192
/** HAProxy 3.0 does not adapt its window, whose default allows 64 KiB of upload per round trip. */
const HTTP2_WINDOW_BYTES = 2 ** 20
/**
 * All headers of a message must fit into one buffer. This is 64 KiB for the cookies of a single
 * sign-on, and room for HAProxy's own headers and index. An idle connection holds no buffer, and
 * takes 42 kB. A stalled download takes about 140 kB more.
 */
const BUFFER_BYTES = 68 * 1_024

/**
 * A browser reuses a connection for all names in its certificate, even one that has since moved to
 * another project. With status 421, it opens a new connection.
 */
const NO_ROUTE = 'content-type text/plain string "No route matches this URL.\\n"'

const COMMON = `global
  user nobody
  group nogroup
  maxconn ${CONNECTIONS_MAX}
  stats socket ipv4@127.0.0.1:${ADMIN_PORT} level admin
  httpclient.ssl.verify none
  tune.bufsize ${BUFFER_BYTES}
  tune.h2.fe.initial-window-size ${HTTP2_WINDOW_BYTES}
defaults
  mode http
  timeout connect 10s
  timeout http-request 1m
  timeout http-keep-alive 10m
  timeout client 1h
  timeout server 1h
  timeout tunnel 24h
  timeout client-fin 1m
resolvers engine
  nameserver docker 127.0.0.11:53
  hold valid 1ms
  timeout retry 5s
frontend plain
  bind :80
  http-request redirect scheme https code 308
backend unknown
  http-request set-var(txn.asked) ssl_fc_sni,lower
  http-request return status 404 ${NO_ROUTE} if { req.hdr(host),host_only,strcmp(txn.asked) eq 0 }
  http-request return status 421 ${NO_ROUTE}
frontend secure
  bind :443 ssl strict-sni ${CERTIFICATE_KINDS.map((kind) => `crt ${servedFile(kind)}`).join(' ')}
  http-request del-header Forwarded
  http-request del-header x-forwarded- -m beg
  http-request set-header X-Forwarded-For %[src]
  http-request set-header X-Forwarded-Proto https
  http-request set-header X-Forwarded-Host %[req.hdr(host)]
  http-request set-header X-Real-IP %[src]
  default_backend unknown`

/** Returns the configuration. Of the routes of one name, the longest matching path wins. */
export function proxyConfig(model: ComposeModel, given: readonly HttpsRoute[]): string {
  const routes = given.toSorted((one, other) => other.path.length - one.path.length)
  const rules = routes.map(({ names, path }, index) => {
    const ofHost = `{ req.hdr(host),host_only -m str ${names.join(' ')} }`
    return `  use_backend route${index} if ${ofHost}${path && ` { path_beg ${path} }`}`
  })
  const backends = routes.map((route, index) =>
    [`backend route${index}`, ...backendLines(model, route, index)].join('\n  '),
  )
  return [COMMON, ...rules, ...backends].join('\n')
}

/**
 * A request looks up its container, because HAProxy's own lookups would keep an idle guest busy.
 * The answer serves for the rest of that second, except for replicas, which the engine shuffles.
 */
function backendLines(model: ComposeModel, route: HttpsRoute, index: number): string[] {
  const { host = '', port, network } = backendOf(model, route) ?? {}
  const tls = route.isTls ? ' ssl verify none sni req.hdr(host),host_only' : ''
  if (network === undefined) return [`server guest ${host}:${port}${tls}`]
  const [address, second] = [`proc.address${index}`, `proc.second${index}`]
  const pin = `str(${host}),map(${PINS})`
  const isCached = replicasOf(model.services[host] ?? {}) === 1
  const actions = [
    'set-var(txn.second) date',
    ...(isCached ? [`set-var(txn.address) var(${address}) if fresh`] : []),
    `do-resolve(txn.address,engine,ipv4) ${pin} if !found { ${pin} -m found }`,
    `do-resolve(txn.address,engine,ipv4) str(${host}) if !found`,
    'return status 503 content-type text/plain string "The service is not running.\\n" if !found',
    `set-var(${address}) var(txn.address)`,
    `set-var(${second}) var(txn.second)`,
    'set-dst var(txn.address)',
  ]
  return [
    'acl found var(txn.address) -m found',
    `acl fresh var(${second}),sub(txn.second) -m int eq 0`,
    ...actions.map((action) => `http-request ${action}`),
    `server container 0.0.0.0:${port}${tls}`,
  ]
}
