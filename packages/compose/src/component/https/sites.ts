/** Plans, publishes and describes the site of a project. */
import { isDeepStrictEqual } from 'node:util'
import { type ActorOptions, codeOf, NotReadyError } from '@mycelium/component'
import { GuestImageError, prepareProxyArchive } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import { advise, type Advised } from '@mycelium/interface/errors'
import { localNamesOf } from '@mycelium/lan/core'
import { PROXY_IMAGE, PROXY_SERVICE } from '../../core/https/proxy-backends.ts'
import { HTTPS_PORT, isInDomain, namesOf, urlOf } from '../../core/model/site.ts'
import { isForLan } from '../../core/model/lan-ports.ts'
import type { ProjectPort } from '../../core/model/project-source.ts'
import { valueAt } from '../../core/model/outline.ts'
import { noteOf, troublesOf } from '../../core/status/troubles.ts'
import type { Call } from '../call.ts'
import type { Input, Result } from '../commands.ts'
import type { Context, Lan } from '../context.ts'
import type { ProjectRecord } from '../store.ts'

type Deployment = Input<'project.deploy'>
type Site = Deployment['source']['https']

/** Returns the project's own site. A clone still has that of its original in its record. */
export function siteOf({ name, https }: Pick<ProjectRecord, 'name' | 'https'>): Site {
  return https?.project === name ? https : undefined
}

/** True if the shared address leads any name to the project. */
export function hasRoute({ name }: Pick<ProjectRecord, 'name'>, { routes = [] }: Lan): boolean {
  return routes.some(({ vm }) => vm === name)
}

export async function findSetting(
  { records, sites, membership }: Context,
  name: string,
  options: ActorOptions,
): Promise<Result<'project.https'>> {
  const record = await records.find(name, options)
  const stages = [record?.stage, valueAt(record, 'pending.deployment.stage')]
  return {
    domain: await sites.readDomain(options),
    localNames: localNamesOf(name, membership.status().network?.name ?? ''),
    isNew: record?.shape === undefined && !stages.includes('deployed'),
    choice: record && siteOf(record)?.choice,
  }
}

/** Returns the ports to publish. The `.local` names lead to a project's own address, if any. */
export function portsWithSite({ source }: Deployment, isShared = false): ProjectPort[] {
  const { ports, https, shares = [] } = source
  if (https === undefined) return ports
  // The shared address routes port 443 by name.
  if (isShared) return ports.filter((one) => one.port !== HTTPS_PORT || one.protocol === 'udp')
  if (https.isPassedThrough || !(ports.some(isForLan) || shares.length > 0)) return ports
  return [...ports, { service: PROXY_SERVICE, port: HTTPS_PORT, protocol: 'tcp' }]
}

/** Returns what prevents the site, and how it changes. */
export async function surveySite(
  context: Context,
  { name, source: { https } }: Deployment,
  lan: Lan,
  call: Call,
): Promise<{ readonly lacks: (string | Advised)[]; readonly changes: string[] }> {
  const names = namesOf(https)
  const reach = https?.choice.isPublic ? 'public' : 'private'
  const changes = isRouted(name, https, lan)
    ? []
    : [`HTTPS: ${https ? `${names.join(', ')} (${reach})` : 'none'}`]
  if (https === undefined) return { lacks: [], changes }
  const { domain, localNames } = await findSetting(context, name, call)
  // Otherwise the project `shop` could take the name of `pet-shop` as one with a further word.
  const others = call.actor ? await context.records.list({ signal: call.signal }) : []
  const lacks: (string | Advised)[] = names.flatMap((one) => {
    if (domain !== https.domain || !(localNames.includes(one) || isInDomain(one, domain)))
      return `${one} is not a name for ${name} in this network`
    const owner =
      lan.routes?.find((route) => route.names.includes(one))?.vm ??
      others.find((other) => one === `${other.name}.${domain}`)?.name ??
      name
    return owner === name ? [] : `${one} belongs to ${call.actor ? 'another project' : owner}`
  })
  if (lan.range === undefined)
    lacks.push(advise('HTTPS needs an address on the LAN', 'mycelium lan range dhcp'))
  return { lacks, changes }
}

/**
 * Builds the image of a project's first proxy, so that a machine without Debian's server fails
 * before the deploy has changed anything. The guest of an interrupted deploy may have the image.
 */
export async function prepareProxy(record: ProjectRecord, wanted: Site, call: Call): Promise<void> {
  const mayHaveIt = siteOf(record)?.isPassedThrough === false || record.stage === 'deploying'
  if (wanted?.isPassedThrough !== false || mayHaveIt) return
  const { signal, onProgress } = call
  await prepareProxyArchive(PROXY_IMAGE, { signal, onProgress }).catch((cause: unknown) => {
    if (!(cause instanceof GuestImageError)) throw cause
    const why = "HTTPS needs a proxy from Debian's packages, so nothing was deployed"
    const fix = `deploy with --no-https, or ${cause.fix}`
    throw new NotReadyError(`${why}: ${cause.reason}`, { fix, cause })
  })
}

function isRouted(project: string, site: Site, { routes = [] }: Lan): boolean {
  const { names = [], isPublic } = routes.find(({ vm }) => vm === project) ?? {}
  return (
    isDeepStrictEqual(names.toSorted(), namesOf(site).sort()) && isPublic === site?.choice.isPublic
  )
}

/** Routes the site's names to the guest, and then asks for a check of its certificates. */
export async function publishSite(
  { call, sites }: Context,
  project: string,
  site: Site,
  options: AbortOptions,
): Promise<void> {
  const names = namesOf(site)
  const { isPublic = false } = site?.choice ?? {}
  if (!isRouted(project, site, await call('house.list', {}, options)))
    await call('house.route', { vm: project, names, isPublic }, options)
  await sites.replace(
    project,
    (now) =>
      site && !site.isPassedThrough
        ? { ...now, version: 1 as const, project, names, revision: (now?.revision ?? 0) + 1 }
        : undefined,
    options,
  )
}

const asPrivate = (site: ProjectRecord['https']): ProjectRecord['https'] =>
  site && { ...site, choice: { ...site.choice, isPublic: false } }

/** Closes public names before a private version starts, so that it never answers the Internet. */
export async function closeSite(
  { call, records }: Context,
  { record, lan }: { readonly record: ProjectRecord; readonly lan: Lan },
  wanted: Site,
  options: AbortOptions,
): Promise<void> {
  const route = lan.routes?.find(({ vm }) => vm === record.name)
  if (!route?.isPublic || wanted?.choice.isPublic) return
  await records.change(record, ({ https }) => ({ https: asPrivate(https) }), options)
  await call('house.route', { ...route, isPublic: false }, options)
}

/**
 * Publishes the site of an earlier deployment, and returns it for the record. It is public only if
 * it still is, or if the project has just been restored. If another project has taken one of its
 * names, it gets none until its next deploy.
 */
export async function returnToSite(
  context: Context,
  { name, https: earlier }: Pick<ProjectRecord, 'name' | 'https'>,
  options: AbortOptions & { readonly isRestored?: boolean | undefined },
): Promise<ProjectRecord['https']> {
  const { routes = [] } = await context.call('house.list', {}, options)
  const mayBePublic = options.isRestored || routes.some((one) => one.vm === name && one.isPublic)
  const https = mayBePublic ? earlier : asPrivate(earlier)
  await publishSite(context, name, siteOf({ name, https }), options).catch((error: unknown) => {
    if (codeOf(error) !== 'ERR_NODE_CONFLICT') throw error
    return publishSite(context, name, undefined, options)
  })
  return https
}

/** Returns the URLs of a site whose names are routed, and what keeps them from working. */
export async function describeSite(
  { sites }: Context,
  record: ProjectRecord,
  lan: Lan,
  options: AbortOptions,
): Promise<Record<'urls' | 'notes', string[]>> {
  const site = siteOf(record)
  if (site === undefined) return { urls: [], notes: [] }
  if (!hasRoute(record, lan)) {
    const facts = { name: record.name, isUnderway: record.underway !== undefined }
    return { urls: [], notes: troublesOf({ ...facts, isUnpublished: true }).map(noteOf) }
  }
  const stored = await sites.find(record.name, options)
  const notes = (stored?.checked?.certificates ?? []).flatMap(({ names, problem }) =>
    problem ? `There is no new certificate for ${names[0]}: ${problem}` : [],
  )
  if (stored && !stored.checked) notes.push('It has no certificate yet: see mycelium https')
  return { urls: site.routes.map(urlOf), notes: [...notes, ...(lan.shared?.notes ?? [])] }
}
