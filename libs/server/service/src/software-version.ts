/** The release version, which members exchange and INFO prints. A test compares it with package.json. */
export const SOFTWARE_VERSION = '0.9.0';
