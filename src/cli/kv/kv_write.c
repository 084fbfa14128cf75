#include "cli/kv/kv_write.h"

enum cli_exit kv_write_cas_fail(const struct cli *cli, const struct args *args)
{
    return cli_fail(cli, CLI_REFUSED, "nothing was written: the modify index of %s is not %llu",
                    args_operand(args, 0), (unsigned long long)args->cas);
}

enum cli_exit kv_write_send(struct call *call, const struct args *args)
{
    url_flags(&call->url, args);
    if (!call_send(call)) {
        return call_refused(call);
    }
    (void)call_print(call, NULL);
    /* The body is `false` if the condition did not hold. */
    const bool is_written =
        rk_bytes_has_prefix(rk_buf_bytes(&call->response.body), rk_bytes_of("true"));
    return is_written ? CLI_DONE : kv_write_cas_fail(call->cli, args);
}

enum cli_exit kv_write_run(struct call call, const struct args *args)
{
    return call_end(&call, kv_write_send(&call, args));
}
