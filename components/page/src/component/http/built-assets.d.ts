/** The files of the page by name, in gzip and base64. scripts/build/page.ts writes the module. */
export declare const ASSETS: Readonly<Record<string, string>>
