/** CasaOS apps have their metadata under `x-casaos`, and keep their data below `/DATA`. */
import { entriesAt } from '../../model/outline.ts'
import type { Dialect, Template } from './dialect.ts'

export function readCasaOs({ outline, variables }: Template): Dialect | undefined {
  if (entriesAt(outline, 'x-casaos', 'services.*.x-casaos').length === 0) return undefined
  const valueOf = (path: string): string | undefined => entriesAt(outline, path).at(-1)?.value
  const main = valueOf('x-casaos.main') ?? entriesAt(outline, 'services.*')[0]?.path[1] ?? ''
  variables.set({
    ...{ AppID: valueOf('name') ?? main, DefaultUserName: 'admin' },
    ...{ PUID: '1000', PGID: '1000', TZ: 'UTC' },
  })
  variables.generate({ name: 'DefaultPassword', form: 'alphanumeric', length: 32 })
  const port = Number(valueOf('x-casaos.port_map'))
  return {
    // `port_map` is a port of the host, so it adds something only for the host's network.
    webPorts: ({ services }) =>
      services[main]?.['network_mode'] === 'host' && port > 0
        ? [{ service: main, target: port, origin: 'port_map' }]
        : [],
  }
}
