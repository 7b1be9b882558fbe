"""shoot.py URL TEXT WIDTH HEIGHT FILE: saves a screenshot as soon as the page shows a text. Controls chromium over its DevTools pipe."""

import base64, json, os, subprocess, sys, tempfile, time

# Leaves out the path of the checkout, and Aspire's notices about this machine's certificates.
TIDY = f"""
    document.querySelectorAll("[class*=messagebar], fluent-message-bar").forEach(notice => notice.remove());
    for (const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT); texts.nextNode(); )
        texts.currentNode.data = texts.currentNode.data.replaceAll({json.dumps(os.getcwd() + "/")}, "");
"""

url, text, width, height, file = sys.argv[1:]
with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile:
    command = 'exec chromium --headless --no-sandbox --disable-background-networking --hide-scrollbars --remote-debugging-pipe "$@" 3<&0 4>&1'
    browser = subprocess.Popen(
        ["sh", "-c", command + " >/dev/null 2>&1", "-", f"--user-data-dir={profile}"], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    )
    session = {}

    def call(method, **params):
        os.write(browser.stdin.fileno(), json.dumps({"id": 1, "method": method, "params": params, **session}).encode() + b"\0")
        while True:
            message = json.loads(b"".join(iter(lambda: browser.stdout.read(1) or sys.exit("chromium has ended."), b"\0")))
            if "id" in message:
                return message.get("result", {})

    try:
        session = call("Target.attachToTarget", flatten=True, **call("Target.createTarget", url="about:blank"))
        call("Emulation.setDeviceMetricsOverride", width=int(width), height=int(height), deviceScaleFactor=1, mobile=False)
        call("Page.navigate", url=url)
        deadline = time.monotonic() + 60
        while text not in call("Runtime.evaluate", expression="document.body?.innerText ?? ''").get("result", {}).get("value", ""):
            if time.monotonic() > deadline:
                sys.exit(f"{url} does not show '{text}'.")
            time.sleep(0.5)
        call("Runtime.evaluate", expression=TIDY)
        with open(file, "wb") as image:
            image.write(base64.b64decode(call("Page.captureScreenshot")["data"]))
    finally:
        browser.terminate()
        browser.wait()
