/**
 * Releases up to 0.8.0 stored the ignored directive `busy-reply-threshold` in the table as a setting with this path. The
 * entry configures nothing, and stays until the directive is set again.
 */
export const OLD_BUSY_THRESHOLD_PATH = 'scripts.busy_reply_threshold';
