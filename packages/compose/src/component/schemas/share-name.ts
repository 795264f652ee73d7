import * as z from 'zod'

export const SHARE_NAME = /^[a-z][a-z\d-]{0,31}$/

export const shareName = z.lazy(() =>
  z.string().regex(SHARE_NAME, 'must be 1 to 32 of a-z, 0-9 and -, starting with a letter'),
)
