import { planSite } from '../core/https/plan-site.ts'
import type { HttpsSite } from '../core/model/site.ts'
import { asksToStartFirst, whyStopsFirst } from '../core/https/start-first.ts'
import type { ComposeModel } from '../core/model/project-source.ts'
import { adaptServices } from '../core/read/adapt-model.ts'
import type { Dialect } from '../core/read/dialects/dialect.ts'
import type { Outline, RemarksAt } from '../core/model/outline.ts'
import { closedServicesOf } from '../core/model/web-ports.ts'
import type { ReadProjectInit } from './read-init.ts'

interface Reading {
  readonly dialect: Dialect
  readonly outline: Outline
  readonly at: RemarksAt
}

/** Returns what the project serves by HTTPS, if anything. */
export async function findSite(
  model: ComposeModel,
  { dialect, outline, at }: Reading,
  { https: wish = {}, findHttps }: ReadProjectInit,
): Promise<HttpsSite | undefined> {
  const name = String(model['name'])
  const setting = (await findHttps?.(name)) ?? {
    localNames: [`${name}.network.local`],
    isNew: true,
  }
  const { routes: ofStore = [] } = dialect
  return planSite(adaptServices(model, { dialect, outline, at }), {
    wish,
    setting,
    ofStore,
    closed: closedServicesOf(outline),
    at,
  })
}

/** Warns of each `order: start-first` that cannot be followed. */
export function remarkOnUpdateOrder(
  model: ComposeModel,
  site: HttpsSite | undefined,
  at: RemarksAt,
): void {
  const routed = site?.routes.map(({ service }) => service) ?? []
  for (const [name, service] of Object.entries(model.services)) {
    const why = asksToStartFirst(service) && whyStopsFirst(model, name, routed)
    if (why)
      at(['services', name, 'deploy', 'update_config', 'order']).warn(
        `order: start-first is ignored, because ${why}`,
      )
  }
}
