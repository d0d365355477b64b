from iridium.http import Headers as CaseInsensitiveDict
