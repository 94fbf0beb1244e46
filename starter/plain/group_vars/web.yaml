# Settings for the hosts of the group web.

webPackages: [] # for example [nginx]
