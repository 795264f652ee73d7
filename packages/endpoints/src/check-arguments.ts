import { SERVICE_NAME_BYTES_MAX } from './constants.ts'

/** Printable and of one word: a service is named in purposes, logs and answers. */
const SERVICE_NAME = /^[\w.:@-]+$/

/** @throws {TypeError} it cannot be the name of a service */
export function checkService(service: string): void {
  if (!SERVICE_NAME.test(service) || service.length > SERVICE_NAME_BYTES_MAX) {
    throw new TypeError(
      `service must be 1..${SERVICE_NAME_BYTES_MAX} letters, digits or . _ : @ -, got ${service}`,
    )
  }
}
