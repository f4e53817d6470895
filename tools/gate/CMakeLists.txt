# Generates builtin.h, which has the web page and schemas.json as NUL-terminated C arrays. The style and the script are
# inserted into the page.
include(page/join.cmake)
string(HEX "${page_script}" script)
file(READ page/page.html page HEX)
file(READ page/style.css style HEX)
file(READ schemas.json schemas HEX)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
    ${page_modules} page/page.html page/style.css schemas.json)
string(HEX "</style>" style_end)
string(HEX "</script>" script_end)
string(REPLACE "${style_end}" "0a${style}${style_end}" page "${page}")
string(REPLACE "${script_end}" "${script}${script_end}" page "${page}")
set(builtin "")
foreach(name page schemas)
    string(REGEX REPLACE "(..)" "0x\\1," bytes "${${name}}")
    string(APPEND builtin "static const unsigned char builtin_${name}[] = {${bytes}0};\n")
endforeach()
file(CONFIGURE OUTPUT builtin.h CONTENT "@builtin@" @ONLY)

# Streams, http/framing.c and http/target.c rely on behaviour that libmicrohttpd does not document
# (src/decisions/0030-public-gateway.md).
set(tested_microhttpd 0.9.75 1.0.1 1.0.10)
if(NOT MICROHTTPD_VERSION IN_LIST tested_microhttpd)
    list(JOIN tested_microhttpd ", " versions)
    message(WARNING "The gateway was tested with libmicrohttpd ${versions}, "
        "not with ${MICROHTTPD_VERSION}. Check it with: tests/run --only system --test gate")
endif()

# All sources except main.c form a library, so that unit tests can link them.
add_library(qo_gate STATIC
    batches.c callers.c cluster.c consumers.c counts.c health.c ids.c login.c machines.c metrics.c orders.c
    resources.c routes.c session.c versions.c waiting.c
    feed/addresses.c feed/filters.c feed/follow.c feed/index.c feed/match.c feed/removal.c feed/search.c
    feed/source.c feed/outlet.c feed/pulse.c feed/sse.c feed/stream.c feed/streams.c feed/websocket.c
    feed/window.c
    http/allowance.c http/etags.c http/exchange.c http/headers.c http/hosts.c http/named.c http/openapi.c
    http/origins.c
    http/outgoing.c http/params.c http/pool.c
    http/problems.c http/proxies.c http/rates.c http/route.c
    http/budget.c http/footprint.c http/framing.c http/server.c http/target.c http/unsent.c http/url.c
    net/channel.c net/connections.c net/heap.c net/https.c net/listener.c net/loop.c net/tunnel.c
    oidc/actor.c oidc/base64url.c oidc/claims.c oidc/fetch.c oidc/flow.c oidc/key_file.c oidc/keys.c oidc/oidc.c
    oidc/provider.c oidc/settings.c oidc/user.c
    owners/admit.c owners/answers.c owners/errors.c owners/routes.c owners/settings.c
    page/page.c
    traces/environment.c traces/exporter.c traces/otlp.c traces/parent.c traces/spans.c
    watch/shelf.c watch/watch.c
    webhooks/calls.c webhooks/lease.c webhooks/post.c webhooks/subscriber.c
    webhooks/targets.c webhooks/webhooks.c)
set_source_files_properties(net/listener.c PROPERTIES COMPILE_DEFINITIONS _GNU_SOURCE) # For accept4().
target_include_directories(qo_gate
    PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}" PRIVATE "${CMAKE_CURRENT_BINARY_DIR}")
target_compile_definitions(qo_gate PUBLIC QO_TOOLS_VERSION="${PROJECT_VERSION}")
target_link_libraries(qo_gate
    PUBLIC qo_tools_monitor qo_tools_results qo_tools qo_machine qo_wire qo_common
           PkgConfig::JANSSON PkgConfig::MICROHTTPD PkgConfig::GNUTLS PkgConfig::CURL
    PRIVATE qo_tools_pictures qo_tools_renames qo_tls
            PkgConfig::CJOSE PkgConfig::CRYPTO PkgConfig::UV ${WSLAY} Threads::Threads qo_flags)

add_executable(quorder-gate main.c)
target_link_libraries(quorder-gate PRIVATE qo_gate qo_tls qo_flags)
install(TARGETS quorder-gate)
