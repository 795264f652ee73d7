/** What guests use of the quota of their namespace. */
export interface Usage {
  readonly memoryMebibytes: number
  readonly diskMebibytes: number
  readonly projects: number
}

/** The limits of a namespace. An absent one is unlimited. */
export type Quota = { readonly [Key in keyof Usage]?: number | undefined }
