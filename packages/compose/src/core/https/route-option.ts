import { DNS_NAME, ROUTE_PATH } from '../model/site.ts'

/** A route before its names are known. */
export interface WantedRoute {
  /** The DNS name. It is empty for the project's own name. */
  readonly host: string
  readonly path: string
  /** It is empty for the project's only service. */
  readonly service: string
  readonly port: number
  readonly isTls?: boolean
}

/** Parses `[NAME][/PATH]=SERVICE:PORT`, `SERVICE:PORT` or `PORT`. */
export function parseRouteOption(text: string): WantedRoute | undefined {
  const [, name = '', path = '', service = '', digits] =
    /^(?:(?:https:\/\/)?([^/=]*)([^=]*)=)?(?:([\w.-]+):)?(\d{1,5})$/.exec(text.trim()) ?? []
  const [host, port] = [name.toLowerCase(), Number(digits)]
  const isValid = port >= 1 && port <= 65_535 && (host === '' || DNS_NAME.test(host))
  return isValid && ROUTE_PATH.test(path) ? { host, path, service, port } : undefined
}
