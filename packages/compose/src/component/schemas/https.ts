/** The schemas of a project's HTTPS, for commands and records. */
import * as z from 'zod'
import { DNS_NAME, NAMES_MAX, ROUTE_PATH, ROUTES_MAX } from '../../core/model/site.ts'

/** The key prefix of all records of HTTPS in the shared state. */
export const HTTPS_PREFIX = 'placement/https/'

const options = z.lazy(() => z.array(z.string().max(512)).max(ROUTES_MAX).readonly())

export const httpsWish = z.lazy(() =>
  z.object({ routes: options.optional(), isPublic: z.boolean().optional() }),
)

const choice = z.lazy(() =>
  z.object({ routes: options, isPublic: z.boolean(), keepsPorts: z.boolean() }),
)

export const httpsSite = z.lazy(() => {
  const route = z.object({
    names: z.array(z.string().regex(DNS_NAME)).min(1).max(NAMES_MAX),
    path: z.string().regex(ROUTE_PATH),
    service: z.string().regex(/^[\w.-]{1,255}$/),
    port: z.int().min(1).max(65_535),
    isTls: z.boolean(),
  })
  return z.object({
    choice,
    domain: z.string().max(253).optional(),
    routes: z.array(route).min(1).max(ROUTES_MAX),
    isPassedThrough: z.boolean(),
  })
})

/** A site in a record. It does not apply to a copy of the project under another name. */
export const storedSite = z.lazy(() => httpsSite.unwrap().extend({ project: z.string() }))

export const httpsSetting = z.lazy(() =>
  z.object({
    domain: z.string().optional(),
    localNames: z.array(z.string()),
    isNew: z.boolean(),
    choice: choice.optional(),
  }),
)
