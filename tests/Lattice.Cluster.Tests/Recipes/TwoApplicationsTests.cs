using System.Security.Cryptography;
using Lattice.Client;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lattice.Cluster.Tests.Recipes;

/// <summary>Applications with the default prefixes and the same folder, as in containers. Their clients are replaced.</summary>
public sealed class TwoApplicationsTests
{
    private readonly InMemoryLatticeClient _lattice = new();

    [Fact]
    public async Task Only_instances_of_one_application_share_a_cache()
    {
        using IHost shop = Build("Shop");
        using IHost again = Build("Shop");
        using IHost blog = Build("Blog");

        await CacheOf(shop).SetStringAsync("user/1", "ada");

        Assert.Equal(("ada", null), (await CacheOf(again).GetStringAsync("user/1"), await CacheOf(blog).GetStringAsync("user/1")));
        Assert.NotNull(await ((ILatticeClient)_lattice).GetAsync("cache/Shop/user/1"));
    }

    [Fact]
    public async Task Applications_share_a_cache_whose_prefix_they_name()
    {
        using IHost shop = Build("Shop", cachePrefix: "cache/");
        using IHost blog = Build("Blog", cachePrefix: "cache/");

        await CacheOf(shop).SetStringAsync("user/1", "ada");

        Assert.Equal("ada", await CacheOf(blog).GetStringAsync("user/1"));
        Assert.NotNull(await ((ILatticeClient)_lattice).GetAsync("cache/user/1"));
    }

    [Fact]
    public async Task A_second_application_that_would_accept_the_first_ones_cookies_gets_the_lines_that_let_it_start()
    {
        using IHost shop = Build("Shop");
        using IHost again = Build("Shop");
        using IHost blog = Build("Blog");
        await shop.StartAsync();
        await again.StartAsync();
        string cookie = CookiesOf(shop).Protect("ada");

        InvalidOperationException refused = await Assert.ThrowsAsync<InvalidOperationException>(() => blog.StartAsync());

        Assert.Equal("ada", CookiesOf(again).Unprotect(cookie));
        Assert.Contains(".SetApplicationName(\"Blog\")", refused.Message, StringComparison.Ordinal);
        using IHost named = Build("Blog", protectionName: "Blog");
        await named.StartAsync();
        Assert.Throws<CryptographicException>(() => CookiesOf(named).Unprotect(cookie));
        using IHost renamed = Build("Store", protectionName: refused.Message.Split("@\"")[1].Split('"')[0]);
        await renamed.StartAsync();
        Assert.Equal("ada", CookiesOf(renamed).Unprotect(cookie));
    }

    private static IDistributedCache CacheOf(IHost host) => host.Services.GetRequiredService<IDistributedCache>();

    private static IDataProtector CookiesOf(IHost host) => host.Services.GetDataProtector("cookies");

    private IHost Build(string name, string? cachePrefix = null, string? protectionName = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = name });
        builder.Services.AddLatticeClient().AddLatticeDistributedCache(cachePrefix);
        IDataProtectionBuilder protection = builder.Services.AddLatticeDataProtection();
        if (protectionName is not null)
        {
            protection.SetApplicationName(protectionName);
        }

        builder.Services.AddSingleton<ILatticeClient>(_lattice);
        return builder.Build();
    }
}
