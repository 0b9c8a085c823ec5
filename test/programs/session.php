<?php
// Counts the requests of a session. If PHP warns, the reply is the first warning instead of the count.
$warning = null;
set_error_handler(function ($level, $message) use (&$warning) {
    $warning ??= $message;
});
session_start();
$count = ($_SESSION['count'] ?? 0) + 1;
// Without the lock, concurrent requests would now overwrite each other.
usleep(1000);
$_SESSION['count'] = $count;
session_write_close();
http_response_code($warning === null ? 200 : 503);
echo $warning ?? $count;
